// The share of a disk's bandwidth that appends get, over a grid of disks, in simulated time.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing::bandwidth_share {
namespace {

struct Load {
  std::int64_t logs = 0;
  std::int64_t bytes = 0;
  std::int64_t in_flight = 0;
};
constexpr Load kBulk{8, 128'000, 16};
constexpr Load kSmall{64, 4'000, 128};

/// A request costs as much as 20 kB, but at most 0.3 ms.
SimSpeed disk_of(std::int64_t megabytes_per_second) {
  return {megabytes_per_second, std::min<std::int64_t>(300'000, 20'000'000 / megabytes_per_second)};
}

class LoadedStore : public ::testing::Test {
 protected:
  void start(const Load& load, std::int64_t journal_bytes = 16 << 20,
             const LogOptions& options = {}) {
    load_ = load;
    machine_.options().background = true;
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.options().journal_bytes_max = journal_bytes;
    machine_.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kSyncFileSystem) ++shared_syncs_;
      if (operation.kind == SimOperationKind::kWrite) written_bytes_ += operation.bytes;
    });
    ASSERT_OK(machine_.start({"/a"}));
    for (int i = 0; i < load.logs; ++i)
      logs_.push_back(machine_.store().open_log({"t", i}, options).value());
    shared_syncs_ = 0;
  }
  std::int64_t now_ns() { return machine_.io().clock().monotonic_ns(); }
  void send() {
    RecordBatchBuilder builder(RecordBatchOptions{});
    builder.add({.timestamp_ms = SimClock::kStartMs,
                 .value = std::string(static_cast<std::size_t>(load_.bytes), 'v')});
    logs_.at(static_cast<std::size_t>(sent_++ % load_.logs))
        ->append(std::move(builder).finish(), {}, [this](const Result<AppendResult>& result) {
          EXPECT_TRUE(result.ok() || is_ending_);
          ++acknowledged_;
        });
  }
  /// Returns the share of the bandwidth that the next `megabytes` get.
  double run(const SimSpeed& speed, std::int64_t megabytes) {
    constexpr int kEndlessSyncs = 1'000;
    machine_.io().set_speed(speed);
    const std::int64_t begin_ns = now_ns();
    const std::int64_t end = acknowledged_ + megabytes * 1'000'000 / load_.bytes;
    while (acknowledged_ < end && shared_syncs_ < kEndlessSyncs) {
      while (sent_ < acknowledged_ + load_.in_flight)
        send();
      machine_.store().poll(10'000'000);
    }
    return static_cast<double>(megabytes) * 1e9 /
           static_cast<double>((now_ns() - begin_ns) * speed.megabytes_per_second);
  }
  /// Sends 1 MB at 1 GB/s, and waits for it.
  void send_burst() {
    for (std::int64_t i = 0; i < 1'000'000 / load_.bytes; ++i) {
      send();
      for (const std::int64_t next_ns = now_ns() + load_.bytes; now_ns() < next_ns;)
        machine_.store().poll(next_ns - now_ns());
    }
    settle();
  }
  void settle() {
    while (acknowledged_ < sent_)
      machine_.store().poll(10'000'000);
  }
  void TearDown() override {
    logs_.clear();
    is_ending_ = true;
    machine_.lose_power();
  }

  Load load_;
  std::int64_t sent_ = 0;
  std::int64_t acknowledged_ = 0;
  std::int64_t written_bytes_ = 0;
  int shared_syncs_ = 0;
  bool is_ending_ = false;
  SimMachine machine_;
  std::vector<std::shared_ptr<Log>> logs_;
};

using QuickDisk = LoadedStore;

TEST_F(QuickDisk, GetsBurstsOnlyIfTheyDoNotDelayCommits) {
  const auto share_of_fast_frames = [this](const SimSpeed& speed) {
    const StoreMetrics before = machine_.store().metrics();
    run(speed, 40);
    const StoreMetrics during = machine_.store().metrics().since(before);
    return static_cast<double>(during.fast_device_frames) /
           static_cast<double>(during.sync.count());
  };
  start({.logs = 1, .bytes = 1000, .in_flight = 8});

  EXPECT_GT(share_of_fast_frames({2000, 50'000}), 0.9);
  EXPECT_LT(share_of_fast_frames({100, 50'000}), 0.3);
}

TEST_F(QuickDisk, GetsSmallTailsUntilTheLoadNeedsBursts) {
  start({.logs = 1, .bytes = 1000, .in_flight = 4});
  std::int64_t largest = 0;
  machine_.on_operation([&largest](const SimOperation& operation) {
    if (operation.kind == SimOperationKind::kWrite && operation.path.ends_with(".log"))
      largest = std::max(largest, operation.bytes);
  });

  run({2000, 50'000}, 4);
  EXPECT_GT(largest, 0);
  EXPECT_LT(largest, 128 << 10);

  load_.in_flight = 128;
  run({2000, 50'000}, 16);
  EXPECT_GT(largest, 512 << 10);
  machine_.on_operation(nullptr);
}

TEST_F(LoadedStore, APauseOfTwoSecondsStartsNoLongDrain) {
  const auto pause = [this](std::int64_t ms) {
    for (const std::int64_t end_ns = now_ns() + ms * 1'000'000; now_ns() < end_ns;)
      machine_.store().poll(10'000'000);
  };
  start({.logs = 64, .bytes = 1000, .in_flight = 4});
  run({125, 700'000}, 1);
  settle();
  const int before = shared_syncs_;

  pause(2000);
  EXPECT_EQ(shared_syncs_, before);

  pause(2000);
  EXPECT_GT(shared_syncs_, before);
  EXPECT_EQ(logs_[0]->file_end(), logs_[0]->offsets().log_end);
}

/// The MB/s that the disk has at first, and then.
using Speeds = std::tuple<std::int64_t, std::int64_t>;

class BandwidthShare : public LoadedStore, public ::testing::WithParamInterface<Speeds> {
 protected:
  double share_of(const Load& load) {
    const auto [first, then] = GetParam();
    start(load);
    if (first != then) run(disk_of(first), 16);
    run(disk_of(then), 48);
    return run(disk_of(then), 32);
  }
};
INSTANTIATE_TEST_SUITE_P(Steady, BandwidthShare,
                         ::testing::Values(Speeds{10, 10}, Speeds{20, 20}, Speeds{50, 50},
                                           Speeds{125, 125}, Speeds{500, 500},
                                           Speeds{2'000, 2'000}));
INSTANTIATE_TEST_SUITE_P(Changing, BandwidthShare,
                         ::testing::Values(Speeds{250, 20}, Speeds{10, 250}, Speeds{1, 50}));

TEST_P(BandwidthShare, BulkAppendsGetMostOfIt) {
  EXPECT_GT(share_of(kBulk), 0.8);
}

TEST_P(BandwidthShare, SmallAppendsGetMostOfTheHalfThatTwoCopiesAllow) {
  EXPECT_GT(share_of(kSmall), 0.4);
}

TEST_F(LoadedStore, BulkAppendsRegainTheBandwidthAfterAStall) {
  start(kBulk);
  run(disk_of(50), 16);
  run({50, 1'000'000'000}, 8);
  run(disk_of(50), 128);

  EXPECT_GT(run(disk_of(50), 32), 0.8);
}

TEST_F(LoadedStore, MediumAppendsGetTheBandwidthOfASlowDisk) {
  start({64, 16'000, 256});
  run(disk_of(20), 128);

  EXPECT_GT(run(disk_of(20), 32), 0.8);
}

TEST_F(LoadedStore, MediumAppendsAvoidTheSeeksOfAHardDisk) {
  constexpr SimSpeed kHardDisk{150, 8'000'000};
  start({16, 64'000, 16});
  run(kHardDisk, 48);

  EXPECT_GT(run(kHardDisk, 32), 0.1) << "a seek for each would get 0.05";
}

TEST_F(LoadedStore, BurstsOfSmallBatchesToOneLogAreWrittenOnce) {
  start({1, 16'000, 0});
  machine_.io().set_speed(disk_of(125));
  send_burst();
  written_bytes_ = 0;

  for (int i = 0; i < 10; ++i)
    send_burst();

  EXPECT_LT(written_bytes_, 10'500'000);
}

TEST_F(LoadedStore, ALogReturnsToTheJournalAfterItsBursts) {
  start({1, 16'000, 0});
  machine_.io().set_speed(disk_of(125));
  send_burst();

  for (int i = 0; i < 5; ++i) {
    send();
    settle();
  }

  EXPECT_LT(logs_[0]->file_end(), sent_);
}

TEST_F(LoadedStore, TheJournalWaitsForALogsOwnSyncInsteadOfRepeatingItsSyncfs) {
  start({16, 4'000, 32}, 1 << 20, {.segment_bytes = 200'000});

  run({125, 300'000}, 10);

  EXPECT_LT(shared_syncs_, 200);
}

}  // namespace
}  // namespace oncelog::testing::bandwidth_share
