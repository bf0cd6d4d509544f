// Store::back_up: one instant for all logs, what it holds back, and what ends it.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/backend.h"
#include "oncelog/log_settings.h"
#include "oncelog/read_only_store.h"
#include "oncelog/sim_bucket.h"
#include "oncelog/verify.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing::store_backup {
namespace {

using Logs = std::vector<std::shared_ptr<Log>>;

Buffer one_record() {
  RecordBatchBuilder builder;
  builder.add({.timestamp_ms = SimClock::kStartMs, .key = "k", .value = "v"});
  return std::move(builder).finish();
}

/// The number of batches that each log serves.
std::vector<std::size_t> count_batches(Store& store) {
  std::vector<std::size_t> counts;
  for (const OpenOutcome& opened : store.open_logs(nullptr)) {
    const Log& log = *opened.log.value();
    FetchBuffer buffer;
    std::size_t& count = counts.emplace_back();
    for (Offset next = log.offsets().log_start; next < log.offsets().log_end;) {
      const FetchPage page = log.fetch({.offset = next}, buffer).value();
      count += page.batches().size();
      next = page.next_offset;
    }
  }
  return counts;
}

class StoreBackup : public ::testing::TestWithParam<CommitStrategy> {
 protected:
  /// Each log gets a sealed and an active segment, with two records in each.
  void start(int count = 2) {
    machine_.options().commit = GetParam();
    machine_.options().reserve_bytes = 64 << 10;
    machine_.options().journal_bytes_max = 256 << 10;
    ASSERT_OK(machine_.start({"/a", "/b"}));
    for (int i = 0; i < count; ++i) {
      logs_.push_back(store().open_log({"t", i}, LogOptions{.cleanup_compact = true}).value());
      append(last(), 2);
      ASSERT_OK(last().roll());
      append(last(), 2);
    }
  }
  static void append(Log& log, int count) {
    for (int i = 0; i < count; ++i)
      ASSERT_OK(log.append(one_record()));
  }
  Store& store() { return machine_.store(); }
  Log& last() { return *logs_.back(); }

  /// Runs `action` to its end while the backup is stalled in the first log.
  Status back_up_during(std::function<void()> action) {
    machine_.on_operation([&action](const SimOperation& operation) {
      if (action && operation.path.starts_with("/copy/") && operation.path.ends_with(".log"))
        std::exchange(action, nullptr)();
    });
    Status copied = store().back_up("/copy");
    machine_.on_operation(nullptr);
    EXPECT_FALSE(action);
    return copied;
  }

  std::vector<std::size_t> copied(const std::string& path = "/copy") {
    SimMachine other(machine_.disk().clone());
    other.lose_power();
    EXPECT_OK(other.start({path}));
    return count_batches(other.store());
  }

  void expect_unfinished(const Status& status, ErrorCode code) {
    ASSERT_FALSE(status.ok());
    EXPECT_EQ(status.error().code, code) << to_string(status.error());
    const auto io = std::make_shared<SimIo>(machine_.disk().clone());
    EXPECT_EQ(
        Backend::open({.data_dirs = {"/copy"}, .io = io, .driver = Driver::kCaller}).error().code,
        ErrorCode::kPolicyViolation);
    EXPECT_EQ(ReadOnlyStore::open({{"/copy"}, io}).error().code, ErrorCode::kPolicyViolation);
  }

  const std::vector<std::size_t> whole_{4, 4};
  SimMachine machine_;
  Logs logs_;
};

TEST_P(StoreBackup, LacksTheAppendsThatCompleteDuringTheCopy) {
  start();

  ASSERT_OK(back_up_during([&] { append(last(), 3); }));

  EXPECT_EQ(copied(), whole_);
  EXPECT_TRUE(verify_partition(machine_.io().files(), "/copy/t-1").value().findings.empty());
  EXPECT_EQ(last().state().value().segments.size(), 2U);
}

// Each append starts when the previous one, in another log, has completed.
TEST_P(StoreBackup, HasNoAppendWithoutItsCauseInAnotherShard) {
  constexpr std::size_t kLogs = 4;
  machine_.options().shards_per_directory = 2;
  start(kLogs);
  std::size_t started = 0;
  std::function<void(const Result<AppendResult>&)> next = [&](const auto& result) {
    if (result.ok()) logs_[started++ % kLogs]->append(one_record(), {}, next);
  };
  next(AppendResult{});

  for (int round = 0; round < 10; ++round) {
    const std::string path = "/copy" + std::to_string(round);
    const std::size_t before = started;
    while (started == before)
      store().poll(1000);
    ASSERT_OK(store().back_up(path));

    const std::vector<std::size_t> counts = copied(path);
    EXPECT_TRUE(std::ranges::is_sorted(counts, std::greater())) << round;
    EXPECT_LE(counts.at(0), counts.at(kLogs - 1) + 1) << round;
  }
  machine_.kill();
}

TEST_P(StoreBackup, HoldsBackCompactionUntilTheLogIsCopied) {
  start();

  ASSERT_OK(back_up_during([&] {
    append(last(), 1);
    ASSERT_OK(last().roll());
    EXPECT_EQ(last().compact().value().records_read, 0);
  }));

  EXPECT_EQ(copied(), whole_);
  EXPECT_EQ(last().compact().value().records_written, 1);
}

TEST_P(StoreBackup, HoldsBackRetentionUntilTheLogIsCopied) {
  start();

  ASSERT_OK(back_up_during([&] {
    ASSERT_OK(last().delete_records(3));
    EXPECT_EQ(last().apply_retention().value(), 0U);
  }));

  EXPECT_EQ(copied(), whole_);
  EXPECT_EQ(last().apply_retention().value(), 1U);
}

TEST_P(StoreBackup, HasClosedAndEmptyLogsButNoDeletedRecords) {
  start(3);
  ASSERT_OK(logs_[0]->close());
  ASSERT_OK(logs_[1]->delete_records(3));
  ASSERT_OK(logs_[2]->roll());
  ASSERT_OK(store().open_log({"u", 0}));

  ASSERT_OK(back_up_during([&] { ASSERT_OK(store().open_log({"later", 0})); }));

  EXPECT_EQ(copied(), (std::vector<std::size_t>{4, 1, 4, 0}));
}

TEST_P(StoreBackup, KeepsTheIdentityAndThePendingSettingsOfEveryDirectory) {
  start();
  ASSERT_OK(save_pending_settings(machine_.io().files(), "/b", "t", {{.retention_ms = -1}}));
  const std::string cluster_id = store().identity().cluster_id;

  ASSERT_OK(store().back_up("/copy"));

  ASSERT_OK(machine_.start({"/copy"}));
  EXPECT_EQ(store().identity().cluster_id, cluster_id);
  EXPECT_EQ(machine_.paths_with("copy/oncelog.pending.").size(), 1U);
}

TEST_P(StoreBackup, FailsForATruncation) {
  start();
  expect_unfinished(back_up_during([&] { ASSERT_OK(last().truncate(1)); }), ErrorCode::kBusy);
}

TEST_P(StoreBackup, FailsForADeletion) {
  start();
  expect_unfinished(back_up_during([&] {
                      ASSERT_OK(store().delete_log({"t", 0}));
                    }),
                    ErrorCode::kBusy);
}

TEST_P(StoreBackup, FailsForAClose) {
  start();
  expect_unfinished(back_up_during([&] { ASSERT_OK(store().close()); }), ErrorCode::kNotOpen);
}

TEST_P(StoreBackup, FailsIfAClosedLogIsUsed) {
  start();
  ASSERT_OK(last().close());
  const auto use = [&] { ASSERT_OK(store().open_log({"t", 1}).value()->close()); };
  expect_unfinished(back_up_during(use), ErrorCode::kBusy);
}

TEST_P(StoreBackup, LetsRetentionFreeAFullDisk) {
  machine_.options().retention_interval_ms = 0;  // it would end before the disk has space again
  machine_.options().background = true;
  start(3);
  ASSERT_EQ(last().directory(), "/a/t-2");

  const Status status = back_up_during([&] {
    ASSERT_OK(last().delete_records(2));
    ASSERT_OK(machine_.faults().add({.file = "/a/t-0/*.log", .sys_errno = ENOSPC}));
    EXPECT_FALSE(logs_[0]->append(one_record()).ok() && logs_[0]->flush().ok());
    for (int i = 0; i < 1000 && last().state().value().segments.size() > 1; ++i)
      store().poll(50'000'000);
    EXPECT_EQ(last().state().value().segments.size(), 1U);
  });

  expect_unfinished(status, ErrorCode::kBusy);
}

TEST_P(StoreBackup, FailsForACorruptBatchInASegmentThatHasGrown) {
  start();

  const Status status = back_up_during([&] {
    append(last(), 1);
    ASSERT_OK(last().flush());
    const std::string path = last().directory() + "/00000000000000000002.log";
    const std::vector<std::byte> zeros(one_record().bytes().size());
    ASSERT_OK(machine_.io()
                  .files()
                  .open(path, OpenMode::kReadWrite)
                  .value()
                  ->write_at(std::ssize(zeros), zeros));
  });

  expect_unfinished(status, ErrorCode::kDamaged);
}

TEST_P(StoreBackup, RefusesATieredLog) {
  machine_.options().remote.store = std::make_shared<SimBucket>();
  start();
  ASSERT_OK(store().open_log_with({"u", 0}, {.config = {{"remote.storage.enable", "true"}}}));

  expect_unfinished(store().back_up("/copy"), ErrorCode::kPolicyViolation);
}

TEST_P(StoreBackup, RefusesADestinationThatIsUsedOrInsideTheStore) {
  start();
  ASSERT_OK(store().back_up("/copy"));

  EXPECT_EQ(store().back_up("/copy").error().code, ErrorCode::kAlreadyExists);
  for (const char* const path : {"", "/a", "/b/copies/1"})
    EXPECT_EQ(store().back_up(path).error().code, ErrorCode::kInvalidArgument) << path;
  EXPECT_EQ(copied(), whole_);
}

TEST_P(StoreBackup, ACrashLeavesAWholeCopyOrNoneThatOpens) {
  start();
  int opened = 0;
  const auto check = [&](SimMachine& crashed) {
    crashed.options().must_exist = true;
    const Status started = crashed.start({"/copy"});
    if (started.ok()) {
      ++opened;
      EXPECT_EQ(count_batches(crashed.store()), whole_);
    } else if (started.error().code != ErrorCode::kNotFound) {
      EXPECT_EQ(started.error().code, ErrorCode::kPolicyViolation);
    }
  };

  machine_.for_each_crash_state([&] { ASSERT_OK(store().back_up("/copy")); }, check);

  EXPECT_GT(opened, 0);
}

INSTANTIATE_TEST_SUITE_P(Commits, StoreBackup,
                         ::testing::Values(CommitStrategy::kPerLog,
                                           CommitStrategy::kSharedJournal));

}  // namespace
}  // namespace oncelog::testing::store_backup
