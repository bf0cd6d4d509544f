// With one data directory, a creation, a trim and a deletion leave the offset checkpoints behind.
#include <filesystem>
#include <latch>
#include <thread>

#include <gtest/gtest.h>

#include "oncelog/inspect.h"
#include "oncelog/partition_copy.h"
#include "oncelog/presets.h"
#include "oncelog/recorded_loss.h"
#include "oncelog/repair.h"

#include "tests/support/sim_machine.h"
#include "tests/support/temp_directory.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing::stale_checkpoint_test {
namespace {

const TopicPartition kLog{"t", 0};
constexpr const char* kDirectory = "/data/t-0";
constexpr const char* kSidecar = "/data/t-0/oncelog.sidecar";
constexpr const char* kStarts = "/data/log-start-offset-checkpoint";
constexpr const char* kPoints = "/data/recovery-point-offset-checkpoint";

void fill(Log& log, int batches) {
  for (int i = 0; i < batches; ++i) {
    RecordBatchBuilder builder;
    builder.add({.timestamp_ms = 1, .value = "v"});
    ASSERT_OK(log.append(std::move(builder).finish()));
  }
}

LogOffsets reopened(SimMachine& machine) {
  EXPECT_OK(machine.start({"/data"}));
  return machine.store().open_log(kLog).value()->offsets();
}

class StaleCheckpoint : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  void SetUp() override {
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = GetParam();
    machine_.options().journal_bytes_max = 64 << 10;
    restart();
  }
  void restart() {
    ASSERT_OK(machine_.start({"/data"}));
    log_ = machine_.store().open_log(kLog).value();
  }
  /// Leaves a log of ten records that the files list with the start offset 2.
  void store_trimmed_log() {
    fill(*log_, 10);
    ASSERT_OK(log_->delete_records(2));
    ASSERT_OK(machine_.store().close());
    restart();
  }
  std::string text_of(const std::string& path) {
    const auto bytes = machine_.disk().read_file(path);
    return bytes.ok() ? std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size())
                      : "";
  }
  void write(const std::string& path, const std::string& text) {
    ASSERT_OK(machine_.disk().write_file(path, std::as_bytes(std::span(text))));
  }
  bool has_start(Offset start) {
    return text_of(kStarts).contains("t 0 " + std::to_string(start) + '\n');
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
};

TEST_P(StaleCheckpoint, ATrimIsDurableWithoutKafkasFile) {
  store_trimmed_log();
  machine_.for_each_crash_state([&] { ASSERT_OK(log_->delete_records(7)); },
                                [](SimMachine& crashed) {
                                  const LogOffsets offsets = reopened(crashed);
                                  EXPECT_TRUE(offsets.log_start == 2 || offsets.log_start == 7);
                                  EXPECT_EQ(offsets.log_end, 10);
                                });
  EXPECT_TRUE(has_start(2));
  machine_.lose_power();
  EXPECT_EQ(reopened(machine_).log_start, 7);
  ASSERT_OK(machine_.store().close());
  EXPECT_TRUE(has_start(7));
}

TEST_P(StaleCheckpoint, OfflineReadersAndCopiesHaveTheTrim) {
  fill(*log_, 10);
  ASSERT_OK(log_->delete_records(7));
  for (const char* const copy : {"/live", "/crashed"}) {
    SimIo other(machine_.disk().clone());
    FileSystem& files = std::string(copy) == "/live" ? machine_.io().files() : other.files();
    EXPECT_EQ(find_partition(files, kDirectory)->checkpoints.log_start, 7);
    EXPECT_EQ(PartitionInspector::open(files, kDirectory)->offsets().log_start, 7);
    Io& io = std::string(copy) == "/live" ? static_cast<Io&>(machine_.io()) : other;
    EXPECT_EQ(copy_partition_directory(io, kDirectory, copy)->log_start, 7);
  }
  EXPECT_FALSE(has_start(7));
}

TEST_P(StaleCheckpoint, RecordsStayDeletedIfKafkasFileIsLost) {
  store_trimmed_log();
  ASSERT_OK(machine_.store().close());
  ASSERT_OK(machine_.disk().remove_file(kStarts));
  EXPECT_EQ(reopened(machine_).log_start, 2);
}

TEST_P(StaleCheckpoint, TheSidecarsStartIsIgnoredAfterAnotherWriter) {
  store_trimmed_log();
  ASSERT_OK(log_->delete_records(7));
  ASSERT_OK(machine_.store().close());
  write(kStarts, "0\n1\nt 0 3\n");
  write("/data/t-0/00000000000000000000.index", std::string(4096, '\0'));  // Kafka preallocates
  EXPECT_EQ(reopened(machine_).log_start, 3);
}

TEST_P(StaleCheckpoint, TheSidecarsStartIsIgnoredForOtherSegments) {
  store_trimmed_log();
  const std::string sidecar = text_of(kSidecar);
  ASSERT_OK(log_->truncate_fully(0));
  for (int i = 0; i < 10; ++i)
    must_append(*log_, make_batch({.value = "other"}));
  ASSERT_OK(log_->flush());
  machine_.kill();
  write(kSidecar, sidecar);
  EXPECT_EQ(reopened(machine_).log_start, 0);
}

TEST_P(StaleCheckpoint, AFirstSegmentThatIsPutBackIsNotDeleted) {
  fill(*log_, 5);
  ASSERT_OK(log_->roll());
  fill(*log_, 5);
  ASSERT_OK(machine_.store().close());
  const std::string first = "/data/t-0/00000000000000000000.log";
  const std::string bytes = text_of(first);
  ASSERT_OK(machine_.disk().remove_file(first));
  EXPECT_EQ(reopened(machine_).log_start, 5);
  ASSERT_OK(machine_.store().close());
  write(first, bytes);
  EXPECT_EQ(reopened(machine_).log_start, 0);
}

TEST_P(StaleCheckpoint, SegmentsAreRemovedOnlyOnceKafkasFileHasTheStart) {
  machine_.options().background = true;
  machine_.options().reserve_bytes = 64 << 10;
  restart();
  fill(*log_, 5);
  ASSERT_OK(log_->roll());
  fill(*log_, 5);
  ASSERT_OK(log_->flush());
  machine_.run_until_idle();
  ASSERT_OK(log_->delete_records(7));
  ASSERT_FALSE(has_start(7));
  int renames = 0;
  machine_.on_operation([&](const SimOperation& operation) {
    if (!operation.path.ends_with(".log.deleted")) return;
    ++renames;
    EXPECT_TRUE(has_start(7));
  });
  EXPECT_EQ(log_->apply_retention().value(), 1U);
  machine_.on_operation(nullptr);
  EXPECT_GT(renames, 0);
}

TEST_P(StaleCheckpoint, ALogThatEndsBelowItsTrimRestartsThereAfterAnyCrashOfItsRecovery) {
  fill(*log_, 3);
  must_append(*log_, make_batch({.count = 7}));
  ASSERT_OK(log_->truncate(7));  // the batches end at 3
  ASSERT_OK(log_->delete_records(7));
  machine_.lose_power();
  ASSERT_OK(machine_.start({"/data"}));
  ASSERT_FALSE(has_start(7));
  machine_.for_each_crash_state(
      [&] { EXPECT_EQ(machine_.store().open_log(kLog).value()->offsets().log_end, 7); },
      [](SimMachine& crashed) { EXPECT_EQ(reopened(crashed).log_start, 7); });
}

TEST_P(StaleCheckpoint, ATrimOfUnsyncedBatchesLeavesNoOutdatedProducer) {
  ASSERT_OK(log_->close());
  log_ = machine_.store().open_log_with(kLog, {.durability = Durability::kWritten}).value();
  const auto batch = [](Sequence sequence) {
    return make_batch({.producer_id = 5, .epoch = 0, .sequence = sequence});
  };
  must_append(*log_, batch(0));
  ASSERT_OK(log_->flush());
  must_append(*log_, batch(1));
  ASSERT_OK(log_->delete_records(2));
  machine_.lose_power();
  restart();
  EXPECT_EQ(log_->offsets().log_start, 2);
  EXPECT_OK(log_->append(batch(2)));
}

TEST_P(StaleCheckpoint, ATrimOfUnsyncedBatchesKeepsALaterAppendAndDelaysNoTruncation) {
  ASSERT_OK(log_->close());
  log_ = machine_.store().open_log_with(kLog, {.durability = Durability::kWritten}).value();
  int done = 0;
  const auto count = [&done](const auto& outcome) { done += outcome.ok() ? 1 : 0; };
  const auto wait_for = [&](int calls) {
    for (int i = 0; i < 1000 && done < calls; ++i)
      machine_.store().poll(1000);
    ASSERT_EQ(done, calls);
  };
  fill(*log_, 10);
  log_->delete_records(-1, count);
  log_->append(make_batch({}), {}, count);
  wait_for(2);
  EXPECT_EQ(log_->offsets().log_start, 10);

  fill(*log_, 10);
  log_->set_options(log_->options(), count);
  log_->delete_records(15, count);
  log_->truncate(18, count);
  wait_for(5);
}

TEST_P(StaleCheckpoint, ATrimSurvivesInALogThatKafkaWasKilledOn) {
  fill(*log_, 10);
  ASSERT_OK(machine_.store().close());
  write("/data/t-0/00000000000000000000.index", std::string(4096, '\0'));
  ASSERT_OK(machine_.disk().remove_file("/data/.kafka_cleanshutdown"));
  restart();
  ASSERT_OK(log_->delete_records(7));
  machine_.lose_power();
  EXPECT_EQ(reopened(machine_).log_start, 7);
}

TEST_P(StaleCheckpoint, KafkasFileGetsTheTrimOfALogThatIsRefused) {
  for (int segment = 0; segment < 3; ++segment) {
    ASSERT_OK(log_->roll());
    fill(*log_, 10);
  }
  ASSERT_OK(machine_.store().close());
  restart();
  ASSERT_OK(log_->delete_records(7));
  machine_.kill();
  ASSERT_OK(machine_.disk().remove_file("/data/t-0/00000000000000000010.log"));
  ASSERT_OK(machine_.start({"/data"}));
  EXPECT_ERROR(ErrorCode::kDamaged, machine_.store().open_log(kLog));
  ASSERT_OK(machine_.store().close());
  EXPECT_TRUE(has_start(7));
}

TEST_P(StaleCheckpoint, ManyTrimsKeepTheSidecarSmall) {
  constexpr Offset kTrims = 1500;
  for (Offset start = 1; start <= kTrims; ++start) {
    fill(*log_, 1);
    ASSERT_OK(log_->delete_records(start));
    if (start % 450 < 20) {  // around each replacement, which has an earlier checkpoint
      SimMachine crashed(machine_.disk().clone());
      crashed.lose_power();
      ASSERT_EQ(reopened(crashed).log_start, start);
    }
  }
  EXPECT_LT(text_of(kSidecar).size(), 20'000U);
  EXPECT_FALSE(text_of(kStarts).contains("t 0"));
}

TEST_P(StaleCheckpoint, ConcurrentTrimsKeepTheHighestStart) {
  fill(*log_, 10);
  int done = 0;
  for (const Offset start : {3, 9, 5})
    log_->delete_records(start,
                         [&](const Result<Offset>& result) { done += result.ok() ? 1 : 10; });
  machine_.run_until_idle();
  while (done < 3)
    machine_.store().poll(1000);
  EXPECT_EQ(done, 3);
  ASSERT_OK(machine_.store().checkpoint());
  EXPECT_TRUE(has_start(9));
}

TEST_P(StaleCheckpoint, ATrimUsesKafkasFileIfTheSidecarFails) {
  fill(*log_, 10);
  ASSERT_OK(machine_.faults().add({.on = FaultPoint::kFsync, .file = "oncelog.sidecar"}));
  ASSERT_OK(log_->delete_records(7));
  EXPECT_EQ(machine_.faults().hits(), 1);
  EXPECT_TRUE(has_start(7));
}

TEST_P(StaleCheckpoint, ATrimDoesNotChangeAHardLinkedSidecar) {
  fill(*log_, 10);
  ASSERT_OK(machine_.io().files().link(kSidecar, "/backup"));
  const std::string before = text_of("/backup");
  ASSERT_OK(log_->delete_records(7));
  EXPECT_EQ(text_of("/backup"), before);
  machine_.lose_power();
  EXPECT_EQ(reopened(machine_).log_start, 7);
}

TEST_P(StaleCheckpoint, AReplicaWaitsForKafkasFile) {
  ASSERT_OK(log_->close());
  log_ = machine_.store().open_log_with(kLog, {.visibility = Visibility::kEmbedder}).value();
  fill(*log_, 10);
  ASSERT_OK(log_->set_high_watermark(10));
  ASSERT_OK(log_->delete_records(7));
  EXPECT_TRUE(has_start(7));
  ASSERT_OK(machine_.store().delete_log(kLog));
  EXPECT_FALSE(has_start(7));
}

TEST_P(StaleCheckpoint, ADeletedLogKeepsAnEmptyDirectoryUntilTheFilesOmitIt) {
  store_trimmed_log();
  ASSERT_OK(machine_.store().delete_log(kLog));
  EXPECT_TRUE(has_start(2));
  EXPECT_EQ(machine_.paths_with("-delete").size(), 1U);
  ASSERT_OK(machine_.store().checkpoint());
  EXPECT_FALSE(has_start(2));
  EXPECT_TRUE(machine_.paths_with("-delete").empty());
}

TEST_P(StaleCheckpoint, ARecreatedLogNeverHasItsPredecessorsOffsets) {
  for (const TopicPartition& name : {kLog, TopicPartition{std::string(249, 'n'), 0}}) {
    if (name != kLog) log_ = machine_.store().open_log(name).value();
    fill(*log_, 10);
    ASSERT_OK(log_->delete_records(2));
    ASSERT_OK(log_->close());
    log_ = machine_.store().open_log(name).value();
    fill(*log_, 1);  // leaves an entry in the journal
    const auto replace = [&] {
      ASSERT_OK(machine_.store().delete_log(name));
      fill(*machine_.store().open_log(name).value(), 1);
    };
    machine_.for_each_crash_state(replace, [&](SimMachine& crashed) {
      ASSERT_OK(crashed.start({"/data"}));
      EXPECT_TRUE(list_recorded_losses(crashed.io().files(), "/data")->empty());
      const auto log = crashed.store().open_log(name);
      ASSERT_OK(log);
      const LogOffsets offsets = (*log)->offsets();
      EXPECT_TRUE(offsets.log_end <= 1 || offsets.log_end == 11);
      EXPECT_EQ(offsets.log_start, offsets.log_end == 11 ? 2 : 0);
    });
  }
}

TEST_P(StaleCheckpoint, AnOfflineRecoveryBringsTheFilesUpToDate) {
  const TopicPartition deleted{"deleted", 0};
  fill(*machine_.store().open_log(deleted).value(), 1);
  store_trimmed_log();
  ASSERT_OK(log_->delete_records(7));
  ASSERT_OK(machine_.store().delete_log(deleted));
  ASSERT_TRUE(text_of(kPoints).contains("deleted 0"));
  machine_.options().maintenance = true;
  restart();
  ASSERT_OK(machine_.store().close());
  EXPECT_TRUE(has_start(7));
  EXPECT_FALSE(text_of(kPoints).contains("deleted 0"));
}

INSTANTIATE_TEST_SUITE_P(Commits, StaleCheckpoint,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

TEST(MergedCalls, TakeEffectInOrderAndFailSeparately) {
  SimMachine machine;
  ASSERT_OK(machine.start({"/data"}));
  std::vector<bool> results;
  const auto create = [&](const NewLog& log) {
    machine.store().create_logs_async({log}, [&](const std::vector<OpenOutcome>& outcomes) {
      results.push_back(outcomes.size() == 1 && outcomes[0].log.ok());
    });
  };
  create({kLog});
  create({.name = {"t", 1}, .data_dirs = {"/other"}});  // its topic's highest partition
  create({kLog});
  machine.store().delete_logs_async(
      {kLog}, [&](const std::vector<Status>& statuses) { results.push_back(statuses.at(0).ok()); });
  create({kLog});
  while (results.size() < 5)
    machine.store().poll(1000);
  EXPECT_EQ(results, (std::vector{true, false, false, true, true}));
}

TEST(MergedCalls, BlockingCreationsOfManyThreadsAllEndWithTheirOwnLog) {
  constexpr int kThreads = 24;
  constexpr int kLogsEach = 5;
  const test::TempDirectory directory;
  const auto store = Store::open(broker_preset({directory.path("data")})).value();
  std::latch ready(kThreads);
  std::vector<std::jthread> threads;
  threads.reserve(kThreads);
  for (int thread = 0; thread < kThreads; ++thread) {
    threads.emplace_back([&, thread] {
      ready.arrive_and_wait();
      for (int i = 0; i < kLogsEach; ++i) {
        const auto log = store->open_log({"t", thread * kLogsEach + i});
        ASSERT_OK(log);
        fill(**log, 1);
        EXPECT_EQ((*log)->offsets().log_end, 1);
      }
    });
  }
  threads.clear();
  EXPECT_EQ(store->logs().size(), std::size_t{kThreads} * kLogsEach);
  EXPECT_OK(store->close());
}

}  // namespace
}  // namespace oncelog::testing::stale_checkpoint_test
