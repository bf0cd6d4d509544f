// The lean load of the model is the whole one, and the broker's check sees what a broker would do.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/torture/torture_world.h"
#include "tools/torture/kafka/loader.h"

namespace oncelog::torture {
namespace {

/// Everything that both say.
std::string differences(const kafka::DirectoryImage& image, const kafka::LoaderConfig& config) {
  const kafka::Loaded whole = kafka::load(image, config);
  const kafka::LoadedBatches lean = kafka::load_batches(image, config);
  if (whole.refused || lean.refused) {
    return whole.refused == lean.refused && whole.reason == lean.reason &&
                   whole.overflow == lean.overflow
               ? ""
               : "one refuses: " + whole.reason + lean.reason;
  }
  std::string out;
  if (whole.log_start != lean.log_start || whole.log_end != lean.log_end) out += "ends; ";
  if (whole.segments_dropped != lean.segments_dropped ||
      whole.ended_below_start != lean.ended_below_start) {
    out += "segments dropped; ";
  }
  if (whole.files_running != lean.files) out += "files; ";
  if (whole.batches.size() != lean.batches.size()) return out + "number of batches; ";
  auto shown = whole.read_committed_offsets.begin();
  for (std::size_t i = 0; i < lean.batches.size(); ++i) {
    const kafka::LoadedBatches::Batch& batch = lean.batches[i];
    const kafka::ServedBatch& served = whole.batches[i];
    if (served.base_offset != batch.base_offset || served.last_offset != batch.last_offset ||
        static_cast<std::size_t>(served.size) != batch.bytes.size()) {
      out += "batch " + std::to_string(i) + "; ";
    }
    bool is_shown = false;
    for (; shown != whole.read_committed_offsets.end() && *shown <= batch.last_offset; ++shown)
      is_shown = true;
    if (is_shown != batch.is_shown) out += "who sees batch " + std::to_string(i) + "; ";
  }
  return out;
}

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

TEST(BrokerCheck, ExcusesALostBaseOffsetInASegmentWithoutAnIndex) {
  LogOptions options = TortureWorld::small_options();
  options.index_interval_bytes = 0;
  TortureWorld world(1, options);
  const std::string path = "data/t-0/00000000000000000000.log";
  ASSERT_TRUE(world.plain(0).ok());
  ASSERT_TRUE(world.plain(0).ok());
  const auto position = std::ssize(*world.disk().read_file(path));
  ASSERT_TRUE(world.plain(0).ok());
  std::vector<Event> events = world.events;
  events.pop_back();
  world.crash(Crash::kPower);
  std::vector<std::byte> bytes = *world.disk().read_file(path);
  std::fill_n(bytes.begin() + position, sizeof(Offset), std::byte{0});
  ASSERT_TRUE(world.disk().write_file(path, bytes).ok());

  EXPECT_EQ(lines_of(world.check_broker(world.fold(events), Crash::kPower)), "");
  EXPECT_NE(lines_of(world.check_broker(world.fold(events), Crash::kNone)).find("refuses the log"),
            std::string::npos);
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

  EXPECT_NE(said.find("drops segment " + std::to_string(*second)), std::string::npos) << said;
}

TEST(LeanLoad, SaysOfTheGoldenDirectoriesWhatTheWholeLoadSays) {
  std::vector<test::GoldenCase> cases = test::golden_cases();
  for (test::GoldenCase& golden : test::golden_recovery_cases())
    cases.push_back(std::move(golden));
  if (cases.empty()) GTEST_SKIP() << test::kNoGoldenData;
  for (const test::GoldenCase& golden : cases) {
    SCOPED_TRACE(golden.name);
    kafka::LoaderConfig config;
    config.index_interval_bytes = std::stoll(golden.config("index.interval.bytes", "4096"));
    config.segment_index_bytes = std::stoll(golden.config("segment.index.bytes", "10485760"));
    config.now_ms = golden.now_ms();

    EXPECT_EQ(differences(golden.image(), config), "");
  }
}

TEST(LeanLoad, SaysOfCrashStatesWhatTheWholeLoadSays) {
  kafka::LoaderConfig config;
  config.index_interval_bytes = 200;
  config.segment_index_bytes = 4096;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    TortureWorld world(2);
    world.run(seed, 15);
    const std::shared_ptr<SimDisk> disk = world.clone();
    disk->power_cut(PowerCut::kTorn, seed);
    SimIo reader(disk);
    for (const char* const name : {"t-0", "t-1"}) {
      const auto image = kafka::image_of(reader.files(), "data", name);
      ASSERT_TRUE(image.ok());

      EXPECT_EQ(differences(*image, config), "") << "seed " << seed << ' ' << name;
    }
  }
}

}  // namespace
}  // namespace oncelog::torture
