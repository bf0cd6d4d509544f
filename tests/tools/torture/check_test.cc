// The oracle finds what is broken and nothing else: histories that promise something other than
// what a real log holds, and the true ones.
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <random>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "storage/segment/file_names.h"
#include "tests/tools/torture/torture_world.h"

namespace oncelog::torture {
namespace {

using Kind = Event::Kind;

std::uint64_t seed_of_run() {
  const char* const text = std::getenv("ONCELOG_SEED");
  return text == nullptr ? 20261201 : std::strtoull(text, nullptr, 10);
}

TEST(TortureCheck, FindsNothingInARunningLog) {
  TortureWorld world(3);
  world.run(seed_of_run(), 60);

  const CheckResult result = world.check(world.history(), Crash::kNone);

  EXPECT_EQ(lines_of(result.violations), "");
  EXPECT_GT(result.acknowledged_checked, 200U);
  EXPECT_TRUE(result.open_txn);
  EXPECT_GE(result.segments_most, 3U);
}

// An embedder's high watermark may lie within a batch, which is then not served at all: found on
// btrfs as "a fetch does not move on".
TEST(TortureCheck, AllowsAHighWatermarkWithinABatch) {
  LogOptions options = TortureWorld::small_options();
  options.visibility = Visibility::kEmbedder;
  TortureWorld world(1, options);
  ASSERT_TRUE(world.plain(0, 1).ok());
  ASSERT_TRUE(world.plain(0, 3).ok());
  ASSERT_TRUE(world.log().set_high_watermark(2).ok());
  world.show();

  const CheckResult result = world.check(world.history(), Crash::kNone);

  EXPECT_EQ(lines_of(result.violations), "");
}

// Until a new beginning is answered the log may be what it was, with the high watermark that the
// embedder had raised: `torture kill` called it one that nobody had raised.
TEST(TortureCheck, AllowsTheHighWatermarkOfBeforeANewBeginningThatWasNotAnswered) {
  LogOptions options = TortureWorld::small_options();
  options.visibility = Visibility::kEmbedder;
  TortureWorld world(1, options);
  ASSERT_TRUE(world.plain(0, 5).ok());
  ASSERT_TRUE(world.log().set_high_watermark(5).ok());
  world.show();
  std::vector<Event> events = world.events;
  Event restarting;
  restarting.kind = Event::Kind::kRestarting;
  restarting.offset = 3;
  events.push_back(restarting);
  world.close();
  world.crash(Crash::kProcess);
  world.reopen();
  ASSERT_EQ(world.log().offsets().high_watermark, 5);

  const CheckResult result = world.check(world.fold(events), Crash::kProcess);

  EXPECT_EQ(lines_of(result.violations), "");
}

// An aborted index that was lost is built of the segments that remain: of a transaction that began
// below them it knows the first batch that is there. The check asked for the true beginning when
// the producer's own state was exact, because a later snapshot told all of it (`torture sim`).
TEST(TortureCheck, AllowsAnAbortedIndexBuiltOfTheSegmentsThatRemain) {
  TortureWorld world(1);
  const auto base_of = [&](std::size_t n) {
    return world.log().state()->segments.at(n).base_offset;
  };
  const auto segments = [&] { return world.log().state()->segments.size(); };
  ASSERT_TRUE(world.data(0, 100).ok());
  while (segments() < 2)
    ASSERT_TRUE(world.plain(0).ok());
  ASSERT_TRUE(world.data(0, 100).ok());
  ASSERT_TRUE(world.marker(0, 100, false).ok());
  const Offset rest = base_of(1);
  for (std::size_t n = segments(); segments() < n + 3;)
    ASSERT_TRUE(world.data(0, 1).ok());
  world.delete_records(0, rest);
  ASSERT_TRUE(world.log().apply_retention().ok());
  world.crash(Crash::kProcess);
  int removed = 0;
  for (const std::string& path : world.disk().paths()) {
    const bool at_rest = path.ends_with("/" + file_name(FileKind::kSnapshot, rest));
    if (!at_rest && !path.ends_with(".txnindex")) continue;
    ASSERT_TRUE(world.disk().remove_file(path).ok());
    if (!at_rest) ++removed;
  }
  ASSERT_EQ(removed, 1);
  world.reopen();

  const CheckResult result = world.check(world.history(), Crash::kProcess);

  EXPECT_EQ(lines_of(result.violations), "");
  EXPECT_TRUE(result.logs.front().index_forgot);
}

TEST(TortureCheck, FindsNothingAfterEachKindOfEnd) {
  for (const Crash crash : {Crash::kNone, Crash::kProcess, Crash::kPower}) {
    TortureWorld world(3);
    world.run(seed_of_run(), 40);
    const std::vector<Event> before = world.events;
    if (crash == Crash::kNone) {
      world.close();
    }
    world.crash(crash == Crash::kPower ? Crash::kPower : Crash::kProcess, 1);
    EXPECT_EQ(lines_of(world.check_broker(world.fold(before), crash)), "");
    world.reopen();

    const CheckResult result = world.check(world.fold(before), crash);

    EXPECT_EQ(lines_of(result.violations), "") << static_cast<int>(crash);
  }
}

LogOptions with(Durability durability, Visibility visibility) {
  LogOptions options = TortureWorld::small_options();
  options.durability = durability;
  options.visibility = visibility;
  return options;
}

/// Lives of a world, each ended by a crash at a random operation; what is left is checked and the
/// world goes on from there.
void live(std::uint64_t seed, const LogOptions& options) {
  std::mt19937_64 random(seed);
  TortureWorld world(2, options);
  for (int life = 0; life < 6; ++life) {
    if (random() % 8 != 0) world.die_after(random() % 400);
    world.run_wild(random(), 60);
    const Crash crash = random() % 2 == 0 ? Crash::kPower : Crash::kProcess;
    world.crash(crash, random());
    const std::vector<Violation> of_broker = world.check_broker(world.history(), crash);
    ASSERT_EQ(lines_of(of_broker), "")
        << "seed " << seed << ", life " << life << ", durability "
        << static_cast<int>(options.durability) << ", visibility "
        << static_cast<int>(*options.visibility) << ", crash " << static_cast<int>(crash);
    world.reopen();
    const CheckResult result = world.check(world.history(), crash);
    ASSERT_EQ(lines_of(result.violations), "")
        << "seed " << seed << ", life " << life << ", durability "
        << static_cast<int>(options.durability) << ", visibility "
        << static_cast<int>(*options.visibility) << ", crash " << static_cast<int>(crash);
    world.settle(result, crash);
    world.opened();
  }
}

TEST(TortureCheck, FindsNothingOverManyLivesOfEveryKindOfLog) {
  const std::uint64_t first = seed_of_run();
  std::printf("first seed %llu\n", static_cast<unsigned long long>(first));
  for (std::uint64_t seed = first; seed < first + 10 && !HasFatalFailure(); ++seed) {
    live(seed, with(Durability::kDurable, Visibility::kDurable));
    live(seed, with(Durability::kWritten, Visibility::kWritten));
    live(seed, with(Durability::kWritten, Visibility::kDurable));
    live(seed, with(Durability::kDurable, Visibility::kWritten));
    live(seed, with(Durability::kDurable, Visibility::kEmbedder));
  }
}

TEST(TortureReload, OnlyAReloadMayMoveTheLastStableOffsetToATransactionsFirstRemainingBatch) {
  const auto violations = [](bool reloads, Offset last_stable) {
    History history(1);
    const auto record = [&](Kind kind, BatchNumber batch, Offset offset) {
      Event event;
      event.kind = kind;
      event.batch = batch;
      event.content = batch;
      event.records = 1;
      event.offset = offset;
      event.second = kind == Kind::kShown ? 3 : -1;
      event.third = last_stable;
      event.transactional = batch % 2 == 1;  // offsets 0 and 2
      event.producer_id = event.transactional ? 7 : kNoProducerId;
      event.epoch = 0;
      event.base_sequence = static_cast<Sequence>(batch / 2);
      history.record(event);
    };
    for (BatchNumber batch = 1; batch <= 3; ++batch) {
      record(Kind::kSubmitted, batch, 0);
      record(Kind::kAcknowledged, batch, static_cast<Offset>(batch) - 1);
    }
    if (reloads) {
      record(Kind::kSubmitted, 4, 0);
      record(Kind::kRefused, 4, 0);
    }
    record(Kind::kShown, 0, 1);  // the log starts at 1
    return history.violations().size();
  };

  EXPECT_EQ(violations(false, 1), 0U);
  EXPECT_EQ(violations(false, 2), 1U);
  EXPECT_EQ(violations(true, 2), 0U);
  EXPECT_EQ(violations(true, 3), 1U);
}

}  // namespace
}  // namespace oncelog::torture
