// How the writes of many logs' tails are spread among the frames on a fast device.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/sim_machine.h"
#include "tests/txn/store/many_logs.h"

namespace oncelog::testing::tail_spacing {
namespace {

/// The most frames between two writes of tails, while each round appends 1 kB to `callers` logs.
int longest_pause(int log_count, int callers, int rounds) {
  SimMachine machine;
  machine.options().commit = CommitStrategy::kSharedJournal;
  machine.options().reserve_bytes = 0;
  machine.options().journal_bytes_max = 256 << 20;
  machine.options().journal_memory_bytes = 32 << 20;
  EXPECT_OK(machine.start({"/a"}));
  const ManyLogs logs = must_open(machine.store().create_logs(new_logs(log_count)));
  machine.io().set_speed({2000, 50'000});
  int round = 0;
  int last_write = 0;
  int longest = 0;
  machine.on_operation([&](const SimOperation& operation) {
    if (operation.kind != SimOperationKind::kWrite || !operation.path.ends_with(".log")) return;
    if (round > rounds / 2) longest = std::max(longest, round - last_write);
    last_write = round;
  });
  for (std::size_t next = 0; round < rounds; ++round) {
    int pending = callers;
    for (int i = 0; i < callers; ++i) {
      RecordBatchBuilder builder;
      builder.add({.timestamp_ms = kNow, .value = std::string(1000, 'v')});
      logs[next++ % logs.size()]->append(std::move(builder).finish(), {},
                                         [&pending](const Result<AppendResult>& result) {
                                           EXPECT_OK(result);
                                           --pending;
                                         });
    }
    while (pending > 0)
      machine.store().poll(-1);
  }
  machine.on_operation(nullptr);
  EXPECT_GT(machine.store().metrics().fast_device_frames, static_cast<std::uint64_t>(rounds / 2));
  return longest;
}

// A tail is due after every 1.4 frames.
TEST(TailSpacing, IsEvenUnderAHeavyLoad) {
  const int frames = longest_pause(256, 64, 1000);
  EXPECT_GT(frames, 0);
  EXPECT_LE(frames, 4);
}

// A tail is due after every 96 frames.
TEST(TailSpacing, DelaysFewCommitsOfALoneCaller) {
  EXPECT_GT(longest_pause(64, 1, 6000), 3 * 96);
}

}  // namespace
}  // namespace oncelog::testing::tail_spacing
