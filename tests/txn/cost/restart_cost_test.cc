// What checkpoints write and restarts read, however old the store is.
#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log.h"

#include "index/sidecar.h"
#include "tests/support/sim_machine.h"
#include "txn/internal/startup.h"

namespace oncelog::testing {
namespace {

class RestartCost : public ::testing::Test {
 protected:
  static constexpr std::int64_t kBatchBytes = 8'000;
  static constexpr const char* kSidecar = "/a/t-0/oncelog.sidecar";
  static constexpr const char* kSegment = "/a/t-0/00000000000000000000.log";
  static constexpr const char* kIndex = "/a/t-0/00000000000000000000.index";
  static constexpr const char* kTimeIndex = "/a/t-0/00000000000000000000.timeindex";

  RestartCost() {
    machine_.options().background = true;
    machine_.options().reserve_bytes = 0;
    machine_.on_operation([this](const SimOperation& operation) {
      const std::string kind(operation.path.substr(operation.path.rfind('.') + 1));
      if (operation.kind == SimOperationKind::kRead) read_[kind] += operation.bytes;
      if (operation.kind == SimOperationKind::kWrite) written_[kind] += operation.bytes;
      if (to_string(operation.kind).starts_with("sync")) ++syncs_[kind];
    });
  }

  void start() {
    log_ = nullptr;
    read_.clear();
    written_.clear();
    ASSERT_OK(machine_.start({"/a"}));
    log_ = machine_.store().open_log({"t", 0}, LogOptions()).value();
    do
      machine_.run_until_idle();
    while (machine_.io().executor().run_pending() > 0);
  }
  void restart_after_power_loss() {
    log_ = nullptr;
    machine_.lose_power();
    start();
  }
  static void append_to(Log& log, std::int64_t bytes) {
    RecordBatchBuilder builder(RecordBatchOptions{});
    builder.add({.timestamp_ms = SimClock::kStartMs + log.offsets().log_end,
                 .value = std::string(static_cast<std::size_t>(bytes), 'v')});
    ASSERT_OK(log.append(std::move(builder).finish()));
  }
  void append(int batches, std::int64_t bytes = kBatchBytes) {
    for (int i = 0; i < batches; ++i)
      append_to(*log_, bytes);
  }
  void pass_ms(std::int64_t ms) {
    machine_.io().clock().sleep_ns(ms * 1'000'000);
    machine_.run_until_idle();
  }
  /// An idle log saves its sidecar.
  void append_and_save(int batches) {
    append(batches);
    pass_ms(2'000);
    pass_ms(11'000);
  }
  void add_segments_and_restart(int segments) {
    for (int i = 0; i < segments; ++i) {
      append(3);
      ASSERT_OK(log_->roll());
    }
    pass_ms(10);
    pass_ms(10);
    ASSERT_OK(machine_.store().close());
    start();
  }
  /// Changes a byte but not the file's time, as a failing disk does.
  void flip_before_end(const std::string& path, std::int64_t distance) {
    const auto file = machine_.io().files().open(path, OpenMode::kReadWrite).value();
    const FileStat before = file->stat().value();
    std::byte byte{};
    ASSERT_OK(file->read_at(before.size - distance, {&byte, 1}));
    byte ^= std::byte{0x40};
    ASSERT_OK(file->write_at(before.size - distance, {&byte, 1}));
    ASSERT_OK(file->set_modified_ms(before.modified_ms));
  }
  /// Closes the store.
  auto final_indexes() {
    EXPECT_OK(machine_.store().close());
    return std::pair(machine_.disk().read_file(kIndex).value(),
                     machine_.disk().read_file(kTimeIndex).value());
  }
  void expect_indexes_of_a_full_scan() {
    const auto restored = final_indexes();
    for (const char* const path : {kIndex, kTimeIndex, kSidecar})
      ASSERT_OK(machine_.disk().remove_file(path));
    start();
    EXPECT_EQ(final_indexes(), restored);
  }
  /// With 64 shards, the limit of each is 4 MiB.
  void expect_limited_scan(CommitStrategy commit) {
    machine_.options().commit = commit;
    machine_.options().shards_per_directory = 64;
    machine_.options().journal_bytes_max = 256 << 10;
    start();
    for (const int megabytes : {3, 30}) {
      for (int i = 0; i < megabytes; ++i) {
        append(20, 50'000);
        pass_ms(50);
      }
      restart_after_power_loss();
      EXPECT_LT(read_["log"], 4 << 20) << megabytes;
    }
    EXPECT_EQ(log_->offsets().log_end, 33 * 20);
  }

  /// Bytes, by the extension of the file.
  std::map<std::string, std::int64_t> read_;
  std::map<std::string, std::int64_t> written_;
  std::map<std::string, int> syncs_;
  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_F(RestartCost, ScanIsLimitedAtTenTimesTheAgeWithPerLogSyncs) {
  expect_limited_scan(CommitStrategy::kPerLog);
}

TEST_F(RestartCost, ScanIsLimitedAtTenTimesTheAgeWithTheJournal) {
  expect_limited_scan(CommitStrategy::kSharedJournal);
}

/// A store with a journal that has lost power. Each of its logs had a batch in a tail, except t-1,
/// whose batch is both in its segment and in the journal, and t-0, which has none.
class ReplayedRestart : public RestartCost {
 protected:
  static constexpr int kLogs = 5;

  void SetUp() override {
    machine_.options().commit = CommitStrategy::kSharedJournal;
    start();
    for (int i = 1; i < kLogs; ++i)
      append_to(*machine_.store().open_log({"t", i}, LogOptions()).value(), 100);
    ASSERT_OK(machine_.store().find_log({"t", 1}).value()->flush());
    log_ = nullptr;
    machine_.lose_power();
    machine_.on_operation([this](const SimOperation& operation) {
      if (operation.path.ends_with(".log")) operations_.push_back(operation);
    });
    ASSERT_OK(machine_.start({"/a"}));
    for (const OpenOutcome& opened : machine_.store().open_logs(nullptr))
      ASSERT_OK(opened.log);
  }
  void TearDown() override { EXPECT_OK(machine_.store().close()); }

  std::vector<SimOperation> operations_;  // on segments
};

TEST_F(ReplayedRestart, TruncatesOnlyTheSegmentsThatReplayHasNotExtended) {
  std::set<std::string> truncated;
  for (const SimOperation& operation : operations_) {
    if (operation.kind == SimOperationKind::kTruncate)
      truncated.insert(operation.path.substr(0, operation.path.rfind('/')));
  }

  EXPECT_EQ(truncated, (std::set<std::string>{"/a/t-0", "/a/t-1"}));
}

TEST_F(ReplayedRestart, StartsEveryWritebackBeforeTheFirstSync) {
  const auto sync = std::ranges::find(operations_, SimOperationKind::kSync, &SimOperation::kind);

  ASSERT_NE(sync, operations_.end());
  EXPECT_EQ(std::ranges::count(operations_.begin(), sync, SimOperationKind::kStartWriteback,
                               &SimOperation::kind),
            kLogs - 1);
}

TEST_F(RestartCost, CloseSyncsTheTailsOfManyLogsTogether) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  start();
  for (int i = 1; i <= 16; ++i)
    append_to(*machine_.store().open_log({"t", i}, LogOptions()).value(), 100);
  syncs_.clear();

  ASSERT_OK(machine_.store().close());

  EXPECT_EQ(syncs_["log"], 0);
  restart_after_power_loss();
  for (const OpenOutcome& opened : machine_.store().open_logs(nullptr))
    EXPECT_EQ(opened.log.value()->offsets().log_end, 1);
}

TEST_F(RestartCost, OpenReadsNoMoreWithTenTimesTheSegments) {
  start();
  add_segments_and_restart(2);
  const std::int64_t with_few = read_["log"];

  add_segments_and_restart(18);

  EXPECT_EQ(read_["log"], with_few);
  EXPECT_EQ(read_["index"] + read_["timeindex"], 0);
}

TEST_F(RestartCost, ShortSealedSegmentIsFoundAtOpen) {
  start();
  add_segments_and_restart(2);
  const auto file = machine_.io().files().open(kSegment, OpenMode::kReadWrite).value();
  ASSERT_OK(file->truncate(100));
  ASSERT_OK(file->set_modified_ms(SimClock::kStartMs));
  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_EQ(machine_.store().open_log({"t", 0}).error().code, ErrorCode::kDamaged);
}

TEST_F(RestartCost, WrongSealedTimeIndexIsRebuiltBeforeItsFirstUse) {
  start();
  add_segments_and_restart(2);
  flip_before_end(kTimeIndex, 12);
  start();
  read_.clear();

  FetchBuffer buffer;
  ASSERT_OK(log_->fetch({.offset = 2, .bytes_max = 1}, buffer));

  EXPECT_GT(read_["log"], 3 * kBatchBytes);
}

TEST_F(RestartCost, TimeIndexThatARollDidNotReplaceBeforeACrashIsRebuiltAtOpen) {
  start();
  append(1);
  const auto at_close = final_indexes();
  start();
  add_segments_and_restart(1);
  ASSERT_OK(machine_.disk().write_file(kTimeIndex, at_close.second));
  const auto file = machine_.io().files().open(kTimeIndex, OpenMode::kReadWrite).value();
  ASSERT_OK(file->set_modified_ms(SimClock::kStartMs));
  machine_.kill();

  start();

  EXPECT_TRUE(log_->scrub().value().findings.empty());
}

TEST_F(RestartCost, RecoveryAfterAKillSyncsTheSidecar) {
  start();
  append_and_save(5);
  machine_.kill();
  syncs_.clear();

  start();

  EXPECT_EQ(syncs_["sidecar"], 1);
}

TEST_F(RestartCost, RecoverySyncsASidecarWhoseOnlyRecordIsTorn) {
  start();
  add_segments_and_restart(1);
  for (const bool is_torn : {false, true}) {
    machine_.kill();
    std::vector<std::byte> bytes = machine_.disk().read_file(kSidecar).value();
    if (is_torn) bytes.resize(bytes.size() + 9, std::byte{1});
    ASSERT_OK(machine_.disk().write_file(kSidecar, bytes));
    syncs_.clear();

    start();

    EXPECT_EQ(syncs_["sidecar"], is_torn ? 1 : 0);
  }
}

TEST_F(RestartCost, ChangedLastHeaderOfASealedSegmentIsFoundAtItsFirstUse) {
  constexpr std::int64_t kLeaderEpochAt = 15;
  start();
  add_segments_and_restart(2);
  flip_before_end(kSegment, machine_.io().files().stat(kSegment)->size / 3 - kLeaderEpochAt);
  for (const Offset offset : {0, 2}) {
    start();

    FetchBuffer buffer;
    static_cast<void>(log_->fetch({.offset = offset}, buffer));
    machine_.run_until_idle();

    EXPECT_EQ(machine_.events().back().kind, StoreEvent::Kind::kDamaged) << offset;
  }
}

TEST_F(RestartCost, PreallocatedIndexesAreNotReadInFull) {
  start();
  append(5);
  const auto indexes = final_indexes();
  ASSERT_OK(machine_.disk().remove_file(kSidecar));
  for (const char* const path : {kIndex, kTimeIndex})
    ASSERT_OK(machine_.io().files().open(path, OpenMode::kReadWrite).value()->truncate(1'200'000));

  start();

  EXPECT_LT(read_["index"] + read_["timeindex"], 8'000);
  EXPECT_EQ(final_indexes(), indexes);
}

TEST_F(RestartCost, ReplayDoesNotRewriteWhatTheDeviceHas) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  start();
  append(3);
  ASSERT_OK(log_->flush());
  append(1);
  machine_.lose_power();
  written_.clear();
  read_.clear();

  ASSERT_OK(machine_.start({"/a"}));

  EXPECT_GT(read_["log"], 3 * kBatchBytes) << "the entries were compared";
  EXPECT_EQ(written_["log"] / kBatchBytes, 1);
}

TEST_F(RestartCost, PartialReplayKeepsTheRecordsOfOtherTopics) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  start();
  append(2);
  append_to(*machine_.store().open_log({"wanted", 0}).value(), 1);
  machine_.lose_power();
  const std::shared_ptr<SimDisk> disk = machine_.disk().clone();
  {
    const StoreOptions options{
        .data_dirs = {"/a"}, .io = std::make_shared<SimIo>(disk), .driver = Driver::kCaller};
    const auto trial =
        start_store(options, {.replayed_topics = std::set<std::string>{"wanted"}}).value();

    EXPECT_EQ(trial->open_log({"wanted", 0}).value()->offsets().log_end, 1);
    EXPECT_EQ(trial->open_log({"t", 0}).error().code, ErrorCode::kBusy);
    EXPECT_EQ(trial->close().error().code, ErrorCode::kNotOpen);
  }
  EXPECT_TRUE(disk->read_file(kSegment).value().empty());
  SimMachine later(disk);
  ASSERT_OK(later.start({"/a"}));
  EXPECT_EQ(later.store().open_log({"t", 0}).value()->offsets().log_end, 2);
}

TEST_F(RestartCost, LogThatWasJustRecoveredDoesNotSaveItsSidecarAgain) {
  start();
  pass_ms(60'000);
  append(20);
  log_ = nullptr;
  machine_.lose_power();
  ASSERT_OK(machine_.start({"/a"}));
  log_ = machine_.store().open_log({"t", 0}, LogOptions()).value();
  written_.clear();

  pass_ms(1'000);
  pass_ms(1'000);

  EXPECT_EQ(written_["sidecar"], 0);
}

TEST_F(RestartCost, SecondCrashDoesNotRepeatTheScan) {
  start();
  append(20);
  restart_after_power_loss();
  ASSERT_GT(read_["log"], 20 * kBatchBytes);

  restart_after_power_loss();

  EXPECT_LT(read_["log"], kBatchBytes);
  expect_indexes_of_a_full_scan();
}

TEST_F(RestartCost, GaugeGivesTheBytesThatRecoveryScans) {
  start();
  append_and_save(5);
  append(3);
  const std::string metrics = machine_.store().metrics_text().value();

  restart_after_power_loss();

  const std::int64_t scanned = log_->recovery_report().bytes_scanned;
  EXPECT_EQ(scanned / kBatchBytes, 3);
  EXPECT_NE(metrics.find("\noncelog_recovery_bytes " + std::to_string(scanned) + '\n'),
            std::string::npos);
}

TEST_F(RestartCost, CheckpointWritesOnlyNewIndexEntries) {
  start();
  add_segments_and_restart(10);
  append(300);
  ASSERT_OK(machine_.store().close());
  start();
  for (int round = 0; round < 4; ++round) {
    written_.clear();
    append_and_save(10);

    EXPECT_GT(written_["sidecar"], 10 * (8 + 12));
    EXPECT_LT(written_["sidecar"], 600) << "it has older entries, or the list of segments";
    EXPECT_EQ(written_["part"], 0) << "an index file was replaced";
    if (round % 2 == 1) restart_after_power_loss();
    EXPECT_LT(read_["log"], 3 * kBatchBytes);
  }
}

TEST_F(RestartCost, SidecarIsReplacedBeforeOldCheckpointsFillIt) {
  start();
  append(5);
  ASSERT_OK(machine_.store().close());
  start();
  for (int round = 0; round < 200; ++round)
    append_and_save(1);

  restart_after_power_loss();

  EXPECT_LT(read_["sidecar"], 25'000);
  EXPECT_LT(read_["log"], kBatchBytes);
  expect_indexes_of_a_full_scan();
}

TEST_F(RestartCost, CloseLeavesASidecarWithoutRecordsForEarlierReleases) {
  start();
  append_and_save(5);
  ASSERT_FALSE(decode_sidecar(machine_.disk().read_file(kSidecar).value()).ok());

  ASSERT_OK(machine_.store().close());

  EXPECT_OK(decode_sidecar(machine_.disk().read_file(kSidecar).value()));
}

TEST_F(RestartCost, NoCrashInACheckpointLosesIndexEntries) {
  start();
  append_and_save(4);
  append(4);

  machine_.for_each_crash_state([&] { append_and_save(0); },
                                [](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"/a"}));
                                  ASSERT_OK(crashed.store().open_log({"t", 0}, LogOptions()));
                                  ASSERT_OK(crashed.store().close());
                                  EXPECT_EQ(crashed.disk().read_file(kIndex).value().size(),
                                            7U * 8);
                                });
}

TEST_F(RestartCost, CheckpointWithAFlippedBitIsNotUsed) {
  start();
  append_and_save(3);
  const std::vector<std::byte> intact = machine_.disk().read_file(kSidecar).value();
  for (std::size_t at = 0; at < intact.size(); ++at) {
    std::vector<std::byte> bytes = intact;
    bytes[at] ^= std::byte{1} << (at % 8);
    ASSERT_OK(machine_.disk().write_file(kSidecar, bytes));

    start();

    ASSERT_GT(read_["log"], kBatchBytes) << at;
  }
  expect_indexes_of_a_full_scan();
}

TEST_F(RestartCost, CheckpointAfterATornOneIsUsed) {
  start();
  append_and_save(6);
  append_and_save(1);
  std::vector<std::byte> torn = machine_.disk().read_file(kSidecar).value();
  torn.pop_back();
  ASSERT_OK(machine_.disk().write_file(kSidecar, torn));
  restart_after_power_loss();
  EXPECT_EQ(log_->recovery_report().bytes_scanned / kBatchBytes, 1);

  append_and_save(3);
  restart_after_power_loss();

  EXPECT_LT(read_["log"], kBatchBytes);
  expect_indexes_of_a_full_scan();
}

TEST_F(RestartCost, CheckpointAfterATruncationHasNoEntriesOfRemovedBatches) {
  start();
  append_and_save(6);
  ASSERT_OK(log_->truncate(2));
  append(1, 2 * kBatchBytes);
  append_and_save(3);

  restart_after_power_loss();

  EXPECT_LT(read_["log"], kBatchBytes);
  expect_indexes_of_a_full_scan();
}

TEST_F(RestartCost, TruncationAndCloseFinishASaveThatWaitsForItsSync) {
  machine_.options().commit = CommitStrategy::kSharedJournal;
  machine_.options().shards_per_directory = 64;
  start();
  for (const bool closes : {false, true}) {
    written_.clear();
    append(62, 50'000);
    pass_ms(50);
    ASSERT_EQ(written_["sidecar"], 0);

    ASSERT_OK(closes ? machine_.store().close() : log_->truncate(2));

    restart_after_power_loss();
    EXPECT_EQ(log_->offsets().log_end, closes ? 64 : 2);
  }
}

TEST_F(RestartCost, HardLinkedSidecarDoesNotChange) {
  start();
  append_and_save(4);
  ASSERT_OK(machine_.io().files().link(kSidecar, "/backup"));
  const std::vector<std::byte> linked = machine_.disk().read_file(kSidecar).value();

  append_and_save(4);

  EXPECT_EQ(machine_.disk().read_file("/backup").value(), linked);
  restart_after_power_loss();
  EXPECT_LT(read_["log"], kBatchBytes);
}

}  // namespace
}  // namespace oncelog::testing
