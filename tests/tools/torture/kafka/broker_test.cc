// The check that Kafka could take over a directory finds planted faults.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/tools/torture/torture_world.h"
#include "tools/torture/kafka/loader.h"

namespace oncelog::torture {
namespace {

// The last append was torn where its first eight bytes end a sector: what was written of it checks,
// and says that it has offset 0. In a segment that begins there a broker believes it, or
// empties the segment because its index cannot take it, and no writer of the format can keep it
// from that. The check asked for it (`torture sim`).
TEST(BrokerCheck, ExcusesABatchWhoseBaseOffsetACrashTook) {
  for (const std::int32_t interval : {0, 4096}) {
    LogOptions options = TortureWorld::small_options();
    options.index_interval_bytes = interval;
    TortureWorld world(1, options);
    ASSERT_TRUE(world.plain(0).ok());
    const std::string path = "data/t-0/00000000000000000000.log";
    const Result<std::vector<std::byte>> before = world.disk().read_file(path);
    ASSERT_TRUE(before.ok());
    ASSERT_TRUE(world.plain(0).ok());
    std::vector<Event> events = world.events;
    ASSERT_EQ(events.back().kind, Event::Kind::kAcknowledged);
    events.pop_back();
    world.crash(Crash::kPower);
    std::vector<std::byte> bytes = *world.disk().read_file(path);
    constexpr std::ptrdiff_t kOffsetBytes = 8;
    std::fill_n(bytes.begin() + static_cast<std::ptrdiff_t>(before->size()), kOffsetBytes,
                std::byte{0});
    ASSERT_TRUE(world.disk().write_file(path, bytes).ok());

    EXPECT_EQ(lines_of(world.check_broker(world.fold(events), Crash::kPower)), "");
    EXPECT_EQ(names_of(world.check_broker(world.fold(events), Crash::kNone)), "broker_loses");
  }
}

// Records were deleted up to an offset that readers had seen and no sync had covered yet: the log
// start was durable, as it must be, and the power took the batches around it. A broker begins such
// a log anew at its start, and drops the segment for it, of which nobody misses anything. The check
// called that a loss (`torture sim`, seed 1587). What was acknowledged above the start is one.
TEST(BrokerCheck, LetsABrokerBeginALogAnewThatEndsBelowItsStart) {
  TortureWorld world(1);
  ASSERT_TRUE(world.plain(0, 3).ok());
  world.delete_records(0, 1);
  std::vector<Event> unanswered = world.events;
  std::erase_if(unanswered,
                [](const Event& event) { return event.kind == Event::Kind::kAcknowledged; });
  ASSERT_EQ(unanswered.size() + 1, world.events.size());
  world.crash(Crash::kPower);
  ASSERT_TRUE(world.disk().write_file("data/t-0/00000000000000000000.log", {}).ok());

  EXPECT_EQ(lines_of(world.check_broker(world.fold(unanswered), Crash::kPower)), "");
  if (!kafka::has_loader()) return;
  EXPECT_EQ(names_of(world.check_broker(world.fold(world.events), Crash::kPower)), "broker_loses");
}

TEST(BrokerCheck, SeesThatABrokerDropsTheSegmentsBehindABadBatch) {
  TortureWorld world(1);
  const std::string first = "data/t-0/00000000000000000000.log";
  ASSERT_TRUE(world.plain(0).ok());
  const Result<Offset> second = world.log().roll();
  ASSERT_TRUE(second.ok());
  ASSERT_TRUE(world.plain(0).ok());
  world.crash(Crash::kPower);
  std::vector<std::byte> bytes = *world.disk().read_file(first);
  bytes.back() ^= std::byte{1};
  ASSERT_TRUE(world.disk().write_file(first, bytes).ok());
  static_cast<void>(world.disk().remove_file("data/recovery-point-offset-checkpoint"));

  const std::string said = lines_of(world.check_broker(world.history(), Crash::kPower));

  EXPECT_NE(said.find("after torn segment 0"), std::string::npos) << said;
}

/// The violations after `change` has been applied to every non-empty file with `suffix`.
template <class Change>
std::string after_changing(const std::string& suffix, const Change& change) {
  TortureWorld world(1);
  world.run(1, 120);
  world.crash(Crash::kNone);
  EXPECT_EQ(lines_of(world.check_broker(world.history(), Crash::kNone)), "");
  for (const std::string& path : world.disk().paths()) {
    if (!path.ends_with(suffix)) continue;
    std::vector<std::byte> bytes = *world.disk().read_file(path);
    if (!bytes.empty()) change(bytes);
    EXPECT_TRUE(world.disk().write_file(path, bytes).ok());
  }
  return lines_of(world.check_broker(world.history(), Crash::kNone));
}

TEST(BrokerCheck, FindsAMissingAbortInATrustedIndex) {
  const std::string said = after_changing(".txnindex", [](auto& bytes) { bytes.clear(); });

  EXPECT_NE(said.find(".txnindex lacks the abort"), std::string::npos) << said;
  EXPECT_EQ(said.contains("shows offset"), kafka::has_loader()) << said;
}

TEST(BrokerCheck, FindsAWrongEntryInATrustedIndex) {
  const std::string said =
      after_changing(".index", [](auto& bytes) { bytes.back() ^= std::byte{1}; });

  EXPECT_NE(said.find("points to no batch"), std::string::npos) << said;
}

TEST(BrokerCheck, FindsZerosAfterATrustedSegment) {
  const std::string said =
      after_changing(".log", [](auto& bytes) { bytes.resize(bytes.size() + 64); });

  EXPECT_NE(said.find("ends with invalid bytes"), std::string::npos) << said;
}

}  // namespace
}  // namespace oncelog::torture
