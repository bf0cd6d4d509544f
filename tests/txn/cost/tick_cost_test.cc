// The periodic work of logs that the journal keeps busy does not grow with their number. Each tick
// of a log reads the clock, so the reads count the ticks.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/forwarding_io.h"

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/log_support.h"

namespace oncelog::testing::tick_cost_test {
namespace {

class ClockCountingIo final : public ForwardingIo, private Clock {
 public:
  explicit ClockCountingIo(const std::shared_ptr<SimIo>& inner)
      : ForwardingIo(inner), time(inner->clock()) {}
  Clock& clock() override { return *this; }

  SimClock& time;
  std::int64_t reads = 0;

 private:
  std::int64_t monotonic_ns() override {
    ++reads;
    return time.monotonic_ns();
  }
  std::int64_t wall_ms() override { return time.wall_ms(); }
};

/// For four seconds of 200 durable appends each, spread over the logs.
std::int64_t clock_reads(std::size_t count, Visibility visibility) {
  constexpr std::size_t kAppendsPerTick = 10;
  const auto io =
      std::make_shared<ClockCountingIo>(std::make_shared<SimIo>(std::make_shared<SimDisk>()));
  const auto store = Store::open({.data_dirs = {"/a"},
                                  .io = io,
                                  .driver = Driver::kCaller,
                                  .commit = CommitStrategy::kSharedJournal,
                                  .reserve_bytes = 0})
                         .value();
  LogOptions options;
  options.visibility = visibility;
  std::vector<std::shared_ptr<Log>> logs(count);
  for (std::size_t i = 0; i < count; ++i)
    logs[i] = store->open_log({"t", static_cast<std::int32_t>(i)}, options).value();
  std::size_t next = 0;
  const auto run = [&](int ticks) {
    for (int tick = 0; tick < ticks; ++tick) {
      for (std::size_t i = 0; i < kAppendsPerTick; ++i) {
        Log& log = *logs[next++ % count];
        const Offset last = log.append(make_batch({})).value().last_offset;
        if (visibility == Visibility::kEmbedder) {
          EXPECT_OK(log.set_high_watermark(last + 1));
        }
      }
      io->time.advance_ms(50);
      while (store->poll(0) > 0) {
      }
    }
  };
  run(40);
  const std::int64_t before = io->reads;
  run(80);
  return io->reads - before;
}

TEST(TickCost, IsTheSameForManyBusyLogsAsForOne) {
  for (const Visibility visibility : {Visibility::kDurable, Visibility::kEmbedder}) {
    const std::int64_t one = clock_reads(1, visibility);
    EXPECT_LE(clock_reads(100, visibility), one + one / 20) << static_cast<int>(visibility);
  }
}

}  // namespace
}  // namespace oncelog::testing::tick_cost_test
