// Periodic work makes progress in a program that never runs for a whole interval.
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "oncelog/offset_store.h"

#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing {
namespace {

class ShortRuns : public ::testing::TestWithParam<std::size_t> {
 protected:
  ShortRuns() {
    machine_.options().background = true;
    machine_.options().reserve_bytes = 0;
    machine_.options().shards_per_directory = GetParam();
  }

  void start(const std::map<std::string, std::string>& config = {}) {
    log_.reset();
    ASSERT_OK(machine_.start({"data"}));
    log_ = machine_.store().open_log_with({"t", 0}, {.config = config}).value();
  }
  void append(std::size_t bytes) {
    RecordBatchBuilder batch;
    const std::string value(bytes, 'v');
    batch.add({.timestamp_ms = machine_.io().clock().wall_ms(), .key = "k", .value = value});
    must_append(*log_, std::move(batch).finish());
  }
  void pass_seconds(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      machine_.io().clock().advance_ms(1000);
      machine_.run_until_idle();
    }
  }
  /// Starts a run with ten records of one key in a sealed segment.
  void start_with_dirty_log(std::size_t bytes = 1) {
    machine_.options().compaction_interval_ms = 15'000;
    start({{"cleanup.policy", "compact"}});
    for (int i = 0; i < 10; ++i)
      append(bytes);
    ASSERT_OK(log_->roll());
  }
  Offsets offsets_in_next_run() {
    start();
    return read_offsets(*log_, Isolation::kReadCommitted);
  }
  std::int64_t stored_bytes(const std::string& directory) {
    machine_.kill();
    std::int64_t bytes = 0;
    for (const std::string& path : machine_.paths_with(directory)) {
      if (!path.ends_with('/')) bytes += machine_.io().files().stat(path).value().size;
    }
    return bytes;
  }

  SimMachine machine_;
  std::shared_ptr<Log> log_;
};
INSTANTIATE_TEST_SUITE_P(Shards, ShortRuns, ::testing::Values(1, 2));

TEST_P(ShortRuns, FreeDeletedRecords) {
  for (int run = 0; run < 6; ++run) {
    start();
    append(600'000);
    ASSERT_OK(log_->delete_records(-1));
    ASSERT_OK(machine_.store().close());
  }

  EXPECT_LT(stored_bytes("/t-0/"), 1 << 20);
}

TEST_P(ShortRuns, ApplyRetentionWhenTheyClose) {
  for (int run = 0; run < 4; ++run) {
    machine_.io().clock().advance_ms(3'600'000);
    start({{"retention.ms", "60000"}, {"segment.ms", "60000"}});
    append(1);
    ASSERT_OK(machine_.store().close());
  }

  EXPECT_EQ(offsets_in_next_run(), Offsets{3});
}

TEST_P(ShortRuns, ApplyRetentionWithinHalfAMinuteIfTheyAreKilled) {
  start({{"retention.ms", "1000"}});
  append(1);

  pass_seconds(25);
  EXPECT_EQ(log_->offsets().log_start, 0);
  pass_seconds(10);
  EXPECT_EQ(log_->offsets().log_start, 1);
}

TEST_P(ShortRuns, ApplyNoRetentionWithoutItsInterval) {
  machine_.options().retention_interval_ms = 0;
  start({{"retention.ms", "1000"}});
  append(1);
  pass_seconds(2);

  ASSERT_OK(machine_.store().close());

  EXPECT_EQ(offsets_in_next_run(), Offsets{0});
}

TEST_P(ShortRuns, CompactWhenTheyCloseTheStore) {
  start_with_dirty_log();

  ASSERT_OK(machine_.store().close());

  EXPECT_EQ(offsets_in_next_run(), Offsets{9});
}

TEST_P(ShortRuns, CompactALogThatWasOpenOnlyBriefly) {
  start_with_dirty_log();

  ASSERT_OK(log_->close());

  EXPECT_EQ(offsets_in_next_run(), Offsets{9});
}

TEST_P(ShortRuns, CanCloseWithoutMaintenance) {
  machine_.options().close_maintenance_ms = 0;
  start_with_dirty_log();

  ASSERT_OK(machine_.store().close());

  EXPECT_EQ(offsets_in_next_run().size(), 10U);
}

TEST_P(ShortRuns, GiveUpACompactionThatOutlastsItsTime) {
  start_with_dirty_log(10'000);
  LogOptions slow = log_->options();
  slow.cleaner_bytes_per_second_max = 1024;
  ASSERT_OK(log_->set_options(slow));
  const TimestampMs begin_ms = machine_.io().clock().wall_ms();

  ASSERT_OK(machine_.store().close());

  EXPECT_NEAR(static_cast<double>(machine_.io().clock().wall_ms() - begin_ms), 5000, 500);
  EXPECT_EQ(offsets_in_next_run().back(), 9);
}

TEST_P(ShortRuns, KeepTheNewestRecordThroughACrashWhileTheyClose) {
  start_with_dirty_log();

  machine_.for_each_crash_state([&] { ASSERT_OK(machine_.store().close()); },
                                [](SimMachine& crashed) {
                                  ASSERT_OK(crashed.start({"data"}));
                                  const auto log = crashed.store().open_log({"t", 0}).value();
                                  EXPECT_EQ(read_offsets(*log, Isolation::kLogEnd).back(), 9);
                                });
}

TEST_P(ShortRuns, KeepTheOffsetsTopicSmall) {
  const GroupOffset offset{.partition = {"t", 0}, .offset = 0, .metadata = std::string(4000, 'm')};
  for (int run = 0; run < 4; ++run) {
    start();
    const auto offsets = OffsetStore::open(machine_.shared_store()).value();
    ASSERT_OK(offsets->commit("g", std::vector(150, offset)));
    ASSERT_OK(machine_.store().close());
  }

  EXPECT_LT(stored_bytes("/__consumer_offsets-0/"), 1 << 20);
}

}  // namespace
}  // namespace oncelog::testing
