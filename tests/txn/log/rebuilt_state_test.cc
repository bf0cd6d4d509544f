// What a truncation or a recovery keeps of producers, transactions and pinned files, and that a
// failed save leaves the log healthy.
#include <cerrno>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"
#include "oncelog/verify.h"

#include "storage/segment/file_names.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class RebuiltState : public ::testing::Test {
 protected:
  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    start();
  }
  void start() {
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, options_).value();
  }
  Buffer batch_with(const std::string& key, const RecordBatchOptions& options = {}, int count = 1) {
    RecordBatchBuilder builder(options);
    for (int i = 0; i < count; ++i)
      builder.add({.timestamp_ms = machine_.io().clock().wall_ms(), .key = key, .value = key});
    return std::move(builder).finish();
  }
  void put(const std::string& key) { ASSERT_OK(log_->append(batch_with(key))); }
  void put_in_transaction(ProducerEpoch epoch, Sequence sequence = 0) {
    ASSERT_OK(log_->append(batch_with(
        "t", {.producer = {7, epoch}, .base_sequence = sequence, .transactional = true})));
  }
  void abort(ProducerEpoch epoch) {
    ASSERT_OK(log_->append(
        make_end_txn_marker({7, epoch}, {ControlType::kAbort, 0}, machine_.io().clock().wall_ms()),
        {.origin = AppendOrigin::kCoordinator}));
  }
  void roll() {
    ASSERT_OK(log_->roll());
    machine_.run_until_idle();
  }
  void compact_fully() {
    for (int pass = 0; pass < 4; ++pass) {
      ASSERT_OK(log_->compact());
      machine_.io().clock().advance_ms(2000);
    }
  }
  /// Offsets 0 to 3. The second segment has the marker, and begins with an open transaction.
  void abort_across_a_roll(ProducerEpoch marker_epoch) {
    put(std::string(120, 'a'));  // so large that compaction does not merge the segments
    put_in_transaction(0);
    roll();
    abort(marker_epoch);
    put(std::string(30, 'b'));
  }
  std::vector<Offset> open_transactions() {
    std::vector<Offset> firsts;
    const LogState state = log_->state().value();
    firsts.reserve(state.open_txns.size());
    for (const OpenTxnInfo& txn : state.open_txns)
      firsts.push_back(txn.first_offset);
    return firsts;
  }
  void remove_files(const std::string& part) {
    for (const std::string& path : machine_.paths_with(part))
      ASSERT_OK(machine_.disk().remove_file(path));
  }
  /// Pins the batches from `offset` on, and expects `change` to leave their bytes alone.
  template <class Change>
  void expect_pinned_bytes_kept(Offset offset, const Change& change) {
    FetchBuffer buffer;
    const FetchPage page =
        log_->fetch({.offset = offset, .file_ranges_only = true}, buffer).value();
    const auto read = [&range = page.file_ranges().front()] {
      std::vector<std::byte> bytes(static_cast<std::size_t>(range.bytes));
      bytes.resize(range.file->read_at(range.position, bytes).value());
      return bytes;
    };
    const std::vector<std::byte> before = read();
    change();
    put("later");
    EXPECT_EQ(read(), before);
  }

  SimMachine machine_;
  LogOptions options_{.segment_bytes = 400, .cleanup_compact = true, .delete_retention_ms = 1000};
  std::shared_ptr<Log> log_;
};

TEST_F(RebuiltState, ATruncationKeepsACompactedTransactionEnded) {
  abort_across_a_roll(1);
  put("c");
  roll();
  compact_fully();
  ASSERT_OK(log_->truncate(4));
  EXPECT_TRUE(open_transactions().empty());
  EXPECT_EQ(log_->state().value().producers.at(0).epoch, 1);
}

TEST_F(RebuiltState, ATruncationKeepsATransactionOfADeletedSegmentEnded) {
  abort_across_a_roll(0);
  put("c");
  roll();
  ASSERT_OK(log_->delete_records(2));
  machine_.run_until_idle();
  compact_fully();
  ASSERT_OK(log_->truncate(4));
  EXPECT_TRUE(open_transactions().empty());
}

TEST_F(RebuiltState, ACompactedTransactionDoesNotLendItsFirstOffset) {
  abort_across_a_roll(1);
  roll();
  put_in_transaction(1);
  compact_fully();
  put("c");
  roll();
  remove_files(file_name(FileKind::kSnapshot, 4));
  ASSERT_OK(log_->truncate(5));
  EXPECT_EQ(open_transactions(), std::vector<Offset>{4});
}

TEST_F(RebuiltState, RemovingTheMarkerReopensATransactionWithRecords) {
  abort_across_a_roll(1);
  ASSERT_OK(log_->truncate(2));
  EXPECT_EQ(open_transactions(), std::vector<Offset>{1});
}

TEST_F(RebuiltState, AFullScanWritesTheLastTwoSnapshots) {
  for (const char* const key : {"a", "b", "c"}) {
    put(key);
    roll();
  }
  put("d");
  ASSERT_OK(machine_.store().close());
  const std::string path = "/a/t-0/" + file_name(FileKind::kSnapshot, 3);
  const auto before = machine_.disk().read_file(path).value();
  remove_files(".snapshot");
  remove_files("sidecar");
  start();
  EXPECT_EQ(machine_.paths_with(".snapshot").size(), 2U);
  EXPECT_EQ(machine_.disk().read_file(path).value(), before);
}

TEST_F(RebuiltState, ASnapshotThatDoesNotFitDoesNotFailTheOpen) {
  put("a");
  roll();
  put("b");
  machine_.kill();
  remove_files(".snapshot");
  ASSERT_OK(machine_.faults().add(
      {.on = FaultPoint::kWrite, .file = "*snapshot*", .times = -1, .sys_errno = ENOSPC}));
  start();
  EXPECT_EQ(log_->offsets().log_end, 2);
  EXPECT_GT(machine_.faults().hits(), 0);
  EXPECT_TRUE(machine_.paths_with("snapshot").empty());
}

TEST_F(RebuiltState, EveryCrashInARollLeavesTheNewSegmentASnapshot) {
  put_in_transaction(0);
  const auto roll_and_save = [this] {
    ASSERT_OK(log_->roll());
    put("a");
    ASSERT_OK(log_->configure({{"unsynced.bytes.max", "100000000"}}));  // saves the sidecar
    machine_.run_until_idle();
  };
  machine_.for_each_crash_state(roll_and_save, [this](SimMachine& crashed) {
    ASSERT_OK(crashed.start({"/a"}));
    const auto log = crashed.store().open_log({"t", 0}, options_).value();
    EXPECT_EQ(crashed.paths_with(".snapshot").size(), log->state().value().segments.size() - 1);
  });
}

TEST_F(RebuiltState, AFailedRollAfterATruncationInsideABatchIsNoCorruption) {
  put("a");
  ASSERT_OK(log_->append(batch_with("b", {}, 3)));
  ASSERT_OK(log_->truncate(2));
  machine_.disk().set_capacity(machine_.disk().used_bytes());
  ASSERT_FALSE(log_->roll().ok());
  machine_.run_until_idle();
  machine_.disk().set_capacity(-1);
  for (const StoreEvent& event : machine_.events())
    EXPECT_NE(event.kind, StoreEvent::Kind::kDamaged) << event.message;
  EXPECT_OK(log_->integrity());
}

TEST_F(RebuiltState, TheRecoveryPointWaitsForTheEpochFile) {
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kCreate, .file = "*epoch*", .times = -1}));
  ASSERT_OK(log_->append(batch_with("a", {.leader_epoch = 1}), {.origin = AppendOrigin::kReplica}));
  roll();
  EXPECT_EQ(log_->state().value().recovery_point, 0);
  machine_.faults().clear();
  ASSERT_OK(log_->assign_leader_epoch(1));
  EXPECT_EQ(log_->state().value().recovery_point, 1);
}

TEST_F(RebuiltState, ATruncationAcrossAGapKeepsAPinnedRange) {
  for (const char* const key : {"a", "b", "c", "d", "c", "e"})
    put(key + std::string(60, 'x'));  // two in each segment
  ASSERT_OK(log_->truncate(3));
  ASSERT_OK(log_->append(batch_with(std::string(140, 'g'), {.base_offset = 9}),
                         {.origin = AppendOrigin::kReplica}));
  expect_pinned_bytes_kept(9, [this] { ASSERT_OK(log_->truncate(1)); });
}

TEST_F(RebuiltState, AFullTruncationKeepsAPinnedRange) {
  put("first");
  expect_pinned_bytes_kept(0, [this] { ASSERT_OK(log_->truncate_fully(0)); });
}

}  // namespace
}  // namespace oncelog::testing
