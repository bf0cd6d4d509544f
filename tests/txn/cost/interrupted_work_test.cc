// The bytes that recovery reads and the state that it keeps after a fault, and the cost of the
// saves that allow that.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/control_record.h"
#include "oncelog/log.h"

#include "storage/segment/file_names.h"
#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

class InterruptedWork : public ::testing::Test {
 protected:
  static constexpr std::int64_t kHistoryBytes = 100'000;

  InterruptedWork() { machine_.options().reserve_bytes = 0; }

  std::shared_ptr<Log> open_on(SimMachine& machine) {
    read_ = 0;
    machine.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kWrite) written_ += operation.bytes;
      if (operation.kind == SimOperationKind::kRead && operation.path.ends_with(".log"))
        read_ += operation.bytes;
    });
    EXPECT_OK(machine.start({"/a"}));
    return machine.store().open_log({"t", 0}, options_).value();
  }
  void start() { log_ = open_on(machine_); }
  void restart() {
    ASSERT_OK(machine_.store().close());
    start();
  }
  static Buffer batch_of(ProducerId id, bool transactional = false,
                         TimestampMs time = SimClock::kStartMs) {
    RecordBatchBuilder builder(
        {.producer = {id, 0}, .base_sequence = 0, .transactional = transactional});
    builder.add({.timestamp_ms = time, .key = "k", .value = "v"});
    return std::move(builder).finish();
  }
  static Buffer plain(std::size_t bytes, const std::string& key = "k") {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = SimClock::kStartMs, .key = key, .value = std::string(bytes, 'v')});
    return std::move(builder).finish();
  }
  void append(Buffer batch) { ASSERT_OK(log_->append(std::move(batch))); }
  void roll() {
    ASSERT_OK(log_->roll());
    machine_.run_until_idle();
  }
  void end_transaction(ProducerId id, ControlType type) {
    ASSERT_OK(log_->append(make_end_txn_marker({id, 0}, {type, 0}, SimClock::kStartMs),
                           {.origin = AppendOrigin::kCoordinator}));
  }
  void add_aborted(ProducerId id) {
    append(batch_of(id, true));
    end_transaction(id, ControlType::kAbort);
  }
  /// A large segment that no recovery should read, a small one, and an empty one.
  void add_history() {
    append(plain(kHistoryBytes, "history"));
    roll();
    append(plain(1, "small"));
    roll();
    restart();
  }
  void idle() {
    for (int i = 0; i < 3; ++i) {
      machine_.io().clock().sleep_ns(6'000'000'000);
      machine_.run_until_idle();
    }
  }
  void expect_short_recoveries(const std::function<void()>& action,
                               const std::function<void(Log&)>& check = nullptr) {
    std::size_t states = 0;
    machine_.for_each_crash_state(action, [&](SimMachine& crashed) {
      if (++states % 3 != 0) return;  // most operations change no file
      const std::shared_ptr<Log> log = open_on(crashed);
      EXPECT_LT(read_, kHistoryBytes) << to_string(log->recovery_report());
      EXPECT_EQ(log->recovery_report().verdict, Verdict::kNone);
      if (check) check(*log);
    });
  }
  /// Leaves the offsets 2 to 4, each in its own segment.
  void delete_batches_of_two_producers() {
    start();
    append(batch_of(1));
    append(batch_of(2, true));
    for (int i = 0; i < 3; ++i) {
      roll();
      append(plain(1));
    }
    ASSERT_OK(log_->delete_records(2));
    ASSERT_EQ(log_->apply_retention().value(), 1U);
  }
  void expect_two_producers_after_truncation() {
    restart();
    ASSERT_OK(log_->truncate(2));
    EXPECT_TRUE(log_->append(batch_of(1)).value().duplicate);
    EXPECT_EQ(log_->state().value().open_txns.size(), 1U);
  }
  void expect_idle_save_only_for_a_long_scan() {
    restart();
    written_ = 0;
    add_aborted(1'000'000);
    idle();
    EXPECT_LT(written_, 10'000);
    append(plain(500'000));
    idle();
    start();
    EXPECT_EQ(log_->recovery_report().bytes_scanned, 0);
  }

  std::int64_t read_ = 0;
  std::int64_t written_ = 0;
  SimMachine machine_;
  LogOptions options_{.zero_ahead_commits = kUnlimited};
  std::shared_ptr<Log> log_;
};

TEST_F(InterruptedWork, AReloadReadsNoSealedSegment) {
  start();
  add_history();
  add_aborted(1);
  restart();
  append(plain(1));
  ASSERT_OK(machine_.faults().add({.file = "*.log", .sys_errno = ENOSPC}));
  EXPECT_FALSE(log_->append(plain(1)).ok());
  ASSERT_OK(log_->delete_records(1));
  EXPECT_LT(read_, kHistoryBytes);
  EXPECT_EQ(log_->state().value().aborted_txns.size(), 1U);
}

TEST_F(InterruptedWork, AReloadThatRemovesASegmentAfterAGapReadsNoSealedOne) {
  start();
  add_history();
  append(plain(600));
  options_.segment_bytes = 1024;
  restart();
  const Buffer batch = plain(600);
  std::vector<std::byte> bytes(batch.bytes().begin(), batch.bytes().end());
  bytes.at(7) = std::byte{10};  // the base offset
  ASSERT_OK(machine_.faults().add({.file = "*10.log", .sys_errno = ENOSPC}));
  EXPECT_EQ(log_->append(Buffer::copy_of(bytes), {.origin = AppendOrigin::kReplica}).error().code,
            ErrorCode::kDiskFull);
  ASSERT_OK(log_->delete_records(1));
  EXPECT_LT(read_, kHistoryBytes);
}

TEST_F(InterruptedWork, ACloseLeavesAShortScan) {
  start();
  add_history();
  add_aborted(1);
  expect_short_recoveries([&] { ASSERT_OK(log_->close()); });
}

TEST_F(InterruptedWork, ATruncationLeavesAShortScan) {
  start();
  add_history();
  add_aborted(1);
  add_aborted(2);
  expect_short_recoveries([&] { ASSERT_OK(log_->truncate(5)); },
                          [](Log& log) {
                            ASSERT_OK(log.truncate(5));
                            EXPECT_EQ(log.state().value().aborted_txns.size(), 1U);
                            EXPECT_EQ(log.offsets().last_stable, 4);
                          });
}

TEST_F(InterruptedWork, ATruncationAcrossGapsLeavesAShortScan) {
  options_.cleanup_compact = options_.sole_writer = true;
  start();
  add_history();
  for (const char* const key : {"a", "b", "c"}) {
    append(plain(700, key));
    append(plain(1));
    roll();
  }
  append(plain(1));
  options_.segment_bytes = 1024;
  restart();
  ASSERT_OK(log_->compact());
  expect_short_recoveries([&] { ASSERT_OK(log_->truncate(2)); },
                          [](Log& log) { EXPECT_GE(log.offsets().log_end, 2); });
}

TEST_F(InterruptedWork, ADeletionLeavesAShortScan) {
  start();
  for (ProducerId id = 0; id < 3; ++id) {
    add_aborted(id);
    roll();
  }
  add_history();
  ASSERT_OK(log_->delete_records(6));
  expect_short_recoveries([&] { EXPECT_EQ(log_->apply_retention().value(), 3U); });
}

TEST_F(InterruptedWork, ASaveAfterAFailedRollLeavesAShortScan) {
  machine_.options().background = true;
  start();
  add_history();
  add_aborted(1);
  ASSERT_OK(machine_.faults().add({.file = "*.snapshot*", .times = -1}));
  roll();
  options_.durability = Durability::kWritten;  // the change saves the sidecar
  ASSERT_OK(log_->set_options(options_));
  start();
  EXPECT_LT(read_, kHistoryBytes);
}

TEST_F(InterruptedWork, AKilledFirstStartKeepsItsFinishedScans) {
  start();
  for (int i = 0; i < 34; ++i)
    append(plain(1'000'000));
  ASSERT_OK(machine_.store().open_log({"t", 1}, options_));
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file("/a/t-0/oncelog.sidecar"));
  ASSERT_OK(machine_.start({"/a"}));
  machine_.on_operation([this](const SimOperation& operation) {
    if (operation.path == "/a/t-1/oncelog.sidecar") machine_.disk().kill(1);
  });
  static_cast<void>(machine_.store().open_logs_with({}));
  ASSERT_TRUE(machine_.io().dead());
  start();
  EXPECT_EQ(log_->recovery_report().bytes_scanned, 0);
}

TEST_F(InterruptedWork, ProducersWithOldOrNoTimestampsAreKept) {
  const auto expect_duplicates = [this] {
    EXPECT_TRUE(log_->append(batch_of(1, false, 5)).value().duplicate);
    EXPECT_TRUE(log_->append(batch_of(2, false, kNoTimestamp)).value().duplicate);
  };
  start();
  append(batch_of(1, false, 5));
  append(batch_of(2, false, kNoTimestamp));
  add_history();
  expect_duplicates();  // from the sidecar
  ASSERT_OK(log_->truncate(3));
  expect_duplicates();  // from a snapshot
}

TEST_F(InterruptedWork, ATruncationReopensATransactionOfDeletedBatches) {
  delete_batches_of_two_producers();
  end_transaction(2, ControlType::kCommit);
  expect_two_producers_after_truncation();
}

TEST_F(InterruptedWork, ATruncationWithoutASnapshotKeepsProducersOfDeletedBatches) {
  delete_batches_of_two_producers();
  ASSERT_OK(machine_.disk().remove_file("/a/t-0/" + file_name(FileKind::kSnapshot, 2)));
  expect_two_producers_after_truncation();
}

TEST_F(InterruptedWork, ManyProducersPostponeAnIdleSave) {
  machine_.options().background = true;
  start();
  for (ProducerId id = 0; id < 500; ++id)
    append(batch_of(id));
  expect_idle_save_only_for_a_long_scan();
}

}  // namespace
}  // namespace oncelog::testing
