// A store's routing and pacing on simulated disks of different speeds, in simulated time.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/log.h"

#include "tests/support/sim_machine.h"

namespace oncelog::testing {
namespace {

constexpr SimSpeed kHardDiskSpeed{150, 8'000'000};
constexpr SimSpeed kVolumeSpeed{125, 330'000};
constexpr SimSpeed kNvmeSpeed{2'000, 20'000};

class TimedStore : public ::testing::Test {
 protected:
  static constexpr int kLogs = 40;

  void start(const SimSpeed& speed) {
    machine_.options().background = true;
    machine_.options().reserve_bytes = 0;
    machine_.options().commit = CommitStrategy::kSharedJournal;
    machine_.on_operation([this](const SimOperation& operation) {
      if (operation.kind == SimOperationKind::kSyncFileSystem) ++shared_syncs_;
      if (operation.kind == SimOperationKind::kWrite && operation.path.ends_with(".log"))
        (operation.queued ? direct_bytes_ : tail_bytes_) += operation.bytes;
    });
    ASSERT_OK(machine_.start({"/a"}));
    for (int i = 0; i < kLogs; ++i)
      logs_.push_back(machine_.store().open_log({"t", i}, LogOptions()).value());
    machine_.io().set_speed(speed);
  }
  std::int64_t now_ns() { return machine_.io().clock().monotonic_ns(); }
  void send(std::size_t log, std::size_t bytes) {
    RecordBatchBuilder builder(RecordBatchOptions{});
    builder.add({.timestamp_ms = SimClock::kStartMs, .value = std::string(bytes, 'v')});
    ++pending_;
    logs_.at(log)->append(std::move(builder).finish(), {},
                          [this, sent_ns = now_ns()](const Result<AppendResult>& result) {
                            EXPECT_OK(result);
                            --pending_;
                            latencies_.push_back(now_ns() - sent_ns);
                          });
  }
  void settle() {
    while (pending_ > 0)
      machine_.store().poll(1'000'000);
  }
  /// Sends 4 MB/s to the first `logs` logs in turn, and returns the median latency.
  std::int64_t run_for_ms(std::size_t ms, std::size_t logs = kLogs) {
    latencies_.clear();
    for (std::size_t i = 0; i < ms; ++i) {
      send(i % logs, 4'000);
      for (const std::int64_t next_ns = now_ns() + 1'000'000; now_ns() < next_ns;)
        machine_.store().poll(next_ns - now_ns());
    }
    std::ranges::sort(latencies_);
    return latencies_.empty() ? 0 : latencies_[latencies_.size() / 2];
  }
  void send_burst() {
    for (std::size_t log = 0; log < kLogs; ++log)
      send(log, 120'000);
  }
  double gauge(const std::string& name) {
    const std::string metrics = machine_.store().metrics_text().value();
    return std::stod(metrics.substr(metrics.find(' ', metrics.find("\noncelog_" + name))));
  }
  void TearDown() override { settle(); }

  std::int64_t direct_bytes_ = 0;
  std::int64_t tail_bytes_ = 0;
  int shared_syncs_ = 0;
  int pending_ = 0;
  std::vector<std::int64_t> latencies_;
  SimMachine machine_;
  std::vector<std::shared_ptr<Log>> logs_;
};

class OnEachDisk : public TimedStore, public ::testing::WithParamInterface<SimSpeed> {
 protected:
  void SetUp() override {
    start(GetParam());
    run_for_ms(4'000);
  }
  static bool seeks() { return GetParam().request_ns == kHardDiskSpeed.request_ns; }
};
INSTANTIATE_TEST_SUITE_P(Speeds, OnEachDisk,
                         ::testing::Values(kHardDiskSpeed, kVolumeSpeed, kNvmeSpeed));

TEST_P(OnEachDisk, LatencyReturnsAfterAStallAndAfterABurst) {
  const std::int64_t limit_ns = 3 * GetParam().request_ns;
  EXPECT_LT(run_for_ms(1'000), limit_ns);

  machine_.io().set_speed({150, 1'500'000'000});
  run_for_ms(20);
  machine_.io().set_speed(GetParam());
  run_for_ms(4'000);
  EXPECT_LT(run_for_ms(1'000), limit_ns);

  send_burst();
  run_for_ms(1'000);
  EXPECT_LT(run_for_ms(1'000), limit_ns);
}

TEST_P(OnEachDisk, ABurstBypassesTheJournalOnlyIfThatIsCheaper) {
  settle();
  direct_bytes_ = 0;

  send_burst();
  settle();

  EXPECT_EQ(direct_bytes_ / 120'000, seeks() ? 0 : kLogs);
}

TEST_P(OnEachDisk, TailsGrowUntilTheyAreWorthARequest) {
  ASSERT_OK(logs_[0]->flush());
  const Offset written = logs_[0]->file_end();

  run_for_ms(GetParam().request_ns == kNvmeSpeed.request_ns ? 300 : 150, 1);  // a burst is larger

  EXPECT_EQ(logs_[0]->file_end() == written, seeks());
}

TEST_F(TimedStore, ReportsTheCostOfASeek) {
  start(kHardDiskSpeed);

  run_for_ms(5'000);

  EXPECT_NEAR(gauge("directory_request_seconds"), 0.008, 0.003);
}

TEST_F(TimedStore, ReportsTheBandwidthThatALoadHasShown) {
  for (const std::int64_t megabytes : {60, 250}) {
    logs_.clear();
    start({megabytes, 100'000});

    for (const std::int64_t end_ns = now_ns() + 1'000'000'000; now_ns() < end_ns; settle())
      send(0, 900'000);

    EXPECT_NEAR(gauge("directory_bandwidth") / 1e6 / static_cast<double>(megabytes), 1, 0.2);
  }
}

TEST_F(TimedStore, ABacklogLargerThanAFrameStaysInTheJournalAndSurvivesAPowerLoss) {
  start(kHardDiskSpeed);
  run_for_ms(6'000);
  settle();
  direct_bytes_ = 0;
  const Offset before = logs_[0]->offsets().log_end;

  for (int i = 0; i < 120; ++i)
    send(0, 10'000);
  settle();

  EXPECT_EQ(direct_bytes_, 0);
  logs_.clear();
  machine_.lose_power();
  start(kHardDiskSpeed);
  EXPECT_EQ(logs_[0]->offsets().log_end, before + 120);
}

TEST_F(TimedStore, ASteadyLoadReusesTheJournalWithoutASyncOfTheFileSystem) {
  start(kVolumeSpeed);
  run_for_ms(3'000);
  shared_syncs_ = 0;
  tail_bytes_ = 0;

  run_for_ms(15'000);

  EXPECT_GT(tail_bytes_, 45'000'000);
  EXPECT_EQ(shared_syncs_, 0);
}

TEST_F(TimedStore, ATailWhoseLastPageWasEvictedReachesItsSegment) {
  start(kVolumeSpeed);
  run_for_ms(100, 1);
  settle();
  ASSERT_OK(logs_[0]->flush());
  machine_.io().drop_caches();
  send(0, 100);
  settle();
  tail_bytes_ = 0;

  ASSERT_OK(logs_[0]->flush());

  EXPECT_GT(tail_bytes_, 100);
  EXPECT_EQ(logs_[0]->file_end(), 101);
}

TEST_F(TimedStore, ALoneProducerKeepsTheJournalSmall) {
  start(kVolumeSpeed);

  for (int i = 0; i < 6'000; ++i) {
    send(0, 100);
    settle();
    machine_.io().clock().advance_ms(2);
  }

  EXPECT_LE(machine_.io().files().stat("/a/oncelog.journal").value().size, 8 << 20);
}

}  // namespace
}  // namespace oncelog::testing
