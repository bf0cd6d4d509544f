// Killing real processes: nothing is lost, a liar is found, and the parts that make it so.
#include "tools/torture/kill/kill.h"

#include <csignal>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/support/waiting.h"
#include "tools/torture/kill/txn_process.h"
#include "tools/torture/txn/txn_run.h"

namespace oncelog::torture {
namespace {

namespace fs = std::filesystem;

bool ring_is_missing() {
  SystemIoOptions options;
  options.backend = IoBackend::kUring;
  return !make_system_io(options).ok();
}

std::string lines_of(const KillResult& result) {
  std::string out;
  for (const Failure& failure : result.failures)
    out += std::string(to_string(failure.violation.invariant)) + ": " + failure.violation.what +
           " (" + failure.how + ")\n";
  return out;
}

/// Repeats the run for longer and longer until it finds a violation or has done `enough`.
Result<KillResult> run_kills_until(KillOptions options,
                                   bool (*enough)(const KillTally&) = nullptr) {
  Result<KillResult> result = KillResult{};
  EXPECT_TRUE(test::with_growing_window(1000, [&](std::int64_t ms) {
    options.seconds = static_cast<double>(ms) / 1000;
    result = run_kills(options);
    return !result.ok() || result->tally.violations > 0 || !result->failures.empty() ||
           (enough != nullptr && enough(result->tally));
  }));
  return result;
}

TEST(Kill, FindsNothingAndLeavesNothingBehind) {
  if (ring_is_missing()) GTEST_SKIP() << "io_uring is refused here";
  const test::TempDirectory folder;
  KillOptions options;
  options.directory = folder.string();

  const Result<KillResult> result = run_kills_until(options, [](const KillTally& tally) {
    return tally.kills > 10 && tally.states > 5 && tally.acknowledged_checked > 0;
  });

  ASSERT_TRUE(result.ok()) << to_string(result.error());
  EXPECT_EQ(result->tally.violations, 0U) << lines_of(*result);
  EXPECT_TRUE(fs::is_empty(folder.string()));
}

/// Says after each acknowledgement, now and then, that one more batch is there.
class Liar {
 public:
  void operator()(const Event& event, EventSink& to) {
    to.record(event);
    if (event.kind == Event::Kind::kSubmitted) records_ = event.records;
    if (event.kind != Event::Kind::kAcknowledged || event.duplicate || ++count_ % 20 != 0) return;
    Event made_up;
    made_up.kind = Event::Kind::kSubmitted;
    made_up.log = event.log;
    made_up.records = 1;
    made_up.batch = 1'000'000'000 + count_;
    made_up.content = count_;
    to.record(made_up);
    made_up.kind = Event::Kind::kAcknowledged;
    made_up.offset = event.offset + records_;
    to.record(made_up);
  }

 private:
  std::int32_t records_ = 0;
  std::uint64_t count_ = 0;
};

TEST(Kill, FindsAWriterThatAcknowledgesWhatNeverWas) {
  if (ring_is_missing()) GTEST_SKIP() << "io_uring is refused here";
  const test::TempDirectory folder;
  KillOptions options;
  options.workers = 1;
  options.directory = folder.string();
  options.filter = Liar();

  const Result<KillResult> result = run_kills_until(options);

  ASSERT_TRUE(result.ok()) << to_string(result.error());
  EXPECT_GT(result->tally.violations, 0U);
  ASSERT_FALSE(result->failures.empty());
  EXPECT_NE(result->failures.front().how.find("kept in " + folder.string()), std::string::npos);
  EXPECT_FALSE(fs::is_empty(kill_history_path(folder.string(), result->failures.front().seed)));
  EXPECT_GT(result->tally.checks.of(Invariant::kHole), 0U);
}

TEST(Kill, FindsAProcessThatAborts) {
  if (ring_is_missing()) GTEST_SKIP() << "io_uring is refused here";
  const test::TempDirectory folder;
  KillOptions options;
  options.workers = 1;
  options.directory = folder.string();
  options.filter = [](const Event& event, EventSink& to) {
    if (event.kind == Event::Kind::kAcknowledged) ::raise(SIGTERM);
    to.record(event);
  };

  const Result<KillResult> result = run_kills_until(options);

  ASSERT_TRUE(result.ok()) << to_string(result.error());
  ASSERT_FALSE(result->failures.empty());
  EXPECT_EQ(result->failures.front().violation.what, "the process was killed by signal 15");
}

TEST(KillTransactions, HaveOneOutcomeWheneverTheirCoordinatorIsKilled) {
  std::uint64_t kills = 0;
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const test::TempDirectory folder;
    TxnProcess process(seed, folder.string() + "/data");
    TxnHistory history;
    TxnRunOptions options;
    options.seed = seed;
    options.steps = 150;
    options.crash_percent = 15;

    const TxnRunResult run = run_txns(options, process, history);

    ASSERT_TRUE(run.violations.empty()) << seed << ": " << run.violations[0].violation.what;
    EXPECT_GT(run.commits, 0U);
    kills += run.crashes;
  }
  EXPECT_GT(kills, 10U);
}

}  // namespace
}  // namespace oncelog::torture
