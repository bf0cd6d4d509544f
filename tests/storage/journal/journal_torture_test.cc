// Logs append, truncate and sync, and the power fails at any moment. The replay must restore what
// each log had acknowledged, and nothing that it was not given.
//
// ONCELOG_SEED=N runs that one episode.
#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "storage/sim/random.h"
#include "tests/storage/journal/journal_logs.h"

namespace oncelog::test {
namespace {

constexpr std::uint64_t kEpisodes = 400;

/// What a log may hold after a crash: all acknowledged bytes, then any part of the rest.
struct Expectation {
  std::vector<std::byte> bytes;
  std::size_t acknowledged = 0;
  /// During a truncation, the log may also end exactly here.
  std::optional<std::size_t> truncated_end = std::nullopt;
};

std::string wrong_in(const std::vector<std::byte>& found, const Expectation& expected) {
  if (found.size() > expected.bytes.size()) return "more bytes than appended";
  if (found.size() < expected.acknowledged && found.size() != expected.truncated_end)
    return "acknowledged bytes are missing";
  // The parts of a torn write that did not reach the disk read as zeros. So do the pages that a
  // truncation has freed, if the file's new size was lost.
  const std::size_t exact_end = expected.truncated_end.value_or(expected.acknowledged);
  for (std::size_t i = 0; i < found.size(); ++i) {
    const bool is_unwritten = i >= exact_end && found[i] == std::byte{0};
    if (found[i] != expected.bytes[i] && !is_unwritten)
      return "byte " + std::to_string(i) + " differs from the appended one";
  }
  return "";
}

void check_crash(const JournalledLogs& logs, const SimDisk& now,
                 const std::vector<Expectation>& expected, sim::Random& random) {
  constexpr PowerCut kCuts[] = {PowerCut::kNoneKept, PowerCut::kPrefix, PowerCut::kSubset,
                                PowerCut::kTorn, PowerCut::kAllKept};
  const std::shared_ptr<SimDisk> disk = now.clone();
  const PowerCut cut = kCuts[random.below(std::size(kCuts))];
  disk->power_cut(cut, random.next());
  // Now and then the replay itself is cut short.
  if (random.percent(30)) {
    SimIo io(disk);
    io.crash_at(random.below(60));
    static_cast<void>(replay_journal(io.files(), kJournalRoot,
                                     [](const TopicPartition&) { return CheckpointedState(); }));
    disk->power_cut(PowerCut::kSubset, random.next());
  }
  const auto replay = replay_on(disk);
  ASSERT_TRUE(replay.ok()) << to_string(replay.error());
  EXPECT_TRUE(replay->notes.empty()) << replay->notes.front();
  disk->power_cut(PowerCut::kNoneKept, random.next());
  for (std::size_t i = 0; i < logs.size(); ++i) {
    const auto partition = static_cast<std::int32_t>(i);
    EXPECT_EQ(wrong_in(log_bytes(*disk, partition), expected[i]), "")
        << "log " << i << ", power cut " << to_string(cut);
  }
}

void run_episode(std::uint64_t seed, std::uint64_t& crashes_in_truncations) {
  sim::Random random(seed);
  const auto disk = std::make_shared<SimDisk>(random.percent(50) ? MetadataMode::kStrict
                                                                 : MetadataMode::kJournalled);
  JournalledLogs logs(disk, seed, 3);
  std::vector<std::optional<Expectation>> truncating(logs.size());
  const auto crash = [&] {
    std::vector<Expectation> expected;
    for (std::size_t n = 0; n < logs.size(); ++n) {
      const Expectation steady{logs.log(n).bytes(), logs.log(n).acknowledged()};
      expected.push_back(truncating[n].value_or(steady));
    }
    check_crash(logs, *disk, expected, random);
  };
  // A truncation has several steps within one round, so its crashes are drawn by operation.
  logs.io().on_operation([&](const SimOperation&) {
    const bool is_truncating =
        std::ranges::any_of(truncating, [](const auto& one) { return one.has_value(); });
    if (!is_truncating || !random.percent(15) || ::testing::Test::HasFailure()) return;
    ++crashes_in_truncations;
    crash();
  });
  for (std::uint64_t step = 0; step < 120 && !::testing::Test::HasFailure(); ++step) {
    const std::size_t i = random.below(logs.size());
    JournalledLog& log = logs.log(i);
    const std::uint64_t dice = random.below(100);
    if (!truncating[i] && dice < 60) log.append(random.below(900), seed * 1000 + step);
    if (!truncating[i] && dice >= 60 && dice < 66 && log.is_quiet()) {
      const std::size_t count = 1 + random.below(3);
      truncating[i] = Expectation{log.bytes(), log.acknowledged(), log.end_without(count)};
      log.cut(count, [&truncating, i](const Status& status) {
        EXPECT_TRUE(status.ok());
        truncating[i].reset();
      });
    }
    if (dice >= 97) logs.journal().tick();
    if (random.percent(20)) crash();
    for (std::uint64_t rounds = random.below(4); rounds > 0; --rounds)
      logs.step();
  }
  logs.io().on_operation([](const SimOperation&) {});
}

TEST(JournalTorture, EveryPowerCutLeavesWhatWasAcknowledged) {
  std::uint64_t first = 1;
  std::uint64_t last = kEpisodes;
  if (const char* given = std::getenv("ONCELOG_SEED")) {  // NOLINT(concurrency-mt-unsafe)
    const std::string_view text(given);
    std::from_chars(text.data(), text.data() + text.size(), first);
    last = first;
  }
  std::uint64_t crashes_in_truncations = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    SCOPED_TRACE("ONCELOG_SEED=" + std::to_string(seed));
    run_episode(seed, crashes_in_truncations);
    if (::testing::Test::HasFailure()) return;
  }
  EXPECT_GE(crashes_in_truncations, last - first);
}

/// Appends for some laps of the ring. `after_step` may look at what is acknowledged.
void fill(JournalledLogs& logs, const std::function<void()>& after_step) {
  sim::Random random(7);
  for (std::uint64_t step = 0; step < 150; ++step) {
    logs.log(random.below(logs.size())).append(random.below(900), step);
    for (std::uint64_t rounds = random.below(4); rounds > 0; --rounds)
      logs.step();
    after_step();
  }
}

// A sync that fails marks all pages of the journal clean, and another one beside it says yes.
TEST(JournalTorture, NoFailedSyncTakesWhatWasAcknowledged) {
  std::vector<std::uint64_t> syncs;
  {
    JournalledLogs logs(std::make_shared<SimDisk>(), 1, 3);
    logs.io().on_operation([&syncs](const SimOperation& operation) {
      const bool is_journals = operation.path.ends_with("/oncelog.journal");
      if (is_journals && operation.kind == SimOperationKind::kSync)
        syncs.push_back(operation.index);
    });
    fill(logs, [] {});
  }
  ASSERT_GT(syncs.size(), 50U);
  for (const std::uint64_t failing : syncs) {
    SCOPED_TRACE("operation " + std::to_string(failing));
    const auto disk = std::make_shared<SimDisk>();
    JournalledLogs logs(disk, 1, 3);
    logs.io().fail_at(failing, EIO);
    int looks = 0;
    fill(logs, [&] {
      if (logs.io().operation_count() <= failing || ++looks > 5) return;
      const std::shared_ptr<SimDisk> left = disk->clone();
      left->power_cut(PowerCut::kNoneKept, failing);
      ASSERT_TRUE(replay_on(left).ok());
      for (std::size_t i = 0; i < logs.size(); ++i) {
        const Expectation expected{logs.log(i).bytes(), logs.log(i).acknowledged()};
        EXPECT_EQ(wrong_in(log_bytes(*left, static_cast<std::int32_t>(i)), expected), "");
      }
    });
    if (::testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace oncelog::test
