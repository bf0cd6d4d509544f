// The records of `bench e2e`: their schedule on a simulated clock, and the check on arrival.
#include "tools/bench/e2e/record_stream.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"

namespace oncelog::tools::bench {
namespace {

constexpr std::int64_t kMillisecond = 1'000'000;

/// A system that delivers each group when it ends, and is also the clock.
class SimulatedSystem final : public LoadClock, public RecordSender {
 public:
  struct Delivery {
    std::string value;
    std::int64_t time_ns = 0;
  };

  /// Group number `stalled_group` takes 200 ms, and the others no time.
  explicit SimulatedSystem(int stalled_group = -1) : stalled_group_(stalled_group) {}

  std::int64_t now_ns() override { return now_ns_; }
  void sleep_until(std::int64_t time_ns) override { now_ns_ = std::max(now_ns_, time_ns); }
  Status begin_group() override { return {}; }
  Status send(std::int32_t /*partition*/, std::string_view value) override {
    open_.emplace_back(value);
    return {};
  }
  Status end_group() override {
    if (groups_++ == stalled_group_) now_ns_ += 200 * kMillisecond;
    for (const std::string& value : open_)
      deliveries_.push_back({value, now_ns_});
    open_.clear();
    return {};
  }
  Status flush() override { return {}; }

  const std::vector<Delivery>& deliveries() const { return deliveries_; }
  int groups() const { return groups_; }

 private:
  int stalled_group_;
  int groups_ = 0;
  std::int64_t now_ns_ = 0;
  std::vector<std::string> open_;
  std::vector<Delivery> deliveries_;
};

TEST(RecordStream, CountsAStallForEveryRecordThatWasDueDuringIt) {
  SimulatedSystem system(100);
  Load load(system, {.rate = 1000, .run_ms = 1000});

  ASSERT_OK(StreamWriter(system, 3, 16).run(load, 0));

  StreamChecker checker(3);
  int delayed = 0;
  for (const SimulatedSystem::Delivery& delivery : system.deliveries()) {
    const Result<std::int64_t> start_ns = checker.accept(delivery.value);
    ASSERT_OK(start_ns);
    delayed += delivery.time_ns > *start_ns ? 1 : 0;
  }
  EXPECT_EQ(checker.received(), 1000);
  EXPECT_EQ(delayed, 200);
  EXPECT_EQ(system.groups(), 801);  // the records that waited share one group
}

TEST(RecordStream, GroupsRecordsByTheCommitInterval) {
  SimulatedSystem system;
  Load load(system, {.rate = 1000, .run_ms = 1000});

  ASSERT_OK(StreamWriter(system, 1, 16).run(load, 100));

  EXPECT_EQ(system.deliveries().size(), 1000U);
  EXPECT_EQ(system.groups(), 10);
}

TEST(RecordStream, RecordsOfAPartitionDifferAfterTheirStamps) {
  SimulatedSystem system;

  ASSERT_OK(StreamWriter(system, 4, 1024).send_unmeasured(8000));

  std::set<std::string> bodies;
  for (std::size_t i = 0; i < system.deliveries().size(); i += 4)
    bodies.insert(system.deliveries()[i].value.substr(kStreamRecordBytesMin));
  EXPECT_EQ(bodies.size(), 2000U);
}

TEST(RecordStream, DetectsLostDuplicatedAndForeignRecords) {
  SimulatedSystem system;
  ASSERT_OK(StreamWriter(system, 2, 100).send_unmeasured(6));
  const auto value = [&](std::size_t i) { return system.deliveries().at(i).value; };
  StreamChecker checker(2);

  EXPECT_OK(checker.accept(value(1)));  // partitions are independent
  EXPECT_OK(checker.accept(value(0)));
  EXPECT_FALSE(checker.accept(value(0)).ok());
  EXPECT_FALSE(checker.accept(value(5)).ok());
  EXPECT_FALSE(checker.accept("short").ok());
  EXPECT_EQ(checker.received(), 2);
}

}  // namespace
}  // namespace oncelog::tools::bench
