// Simulated runs: the engine passes, the same seed is the same run, and what is broken is found.
#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "oncelog/fault_io.h"

#include "storage/base/endian.h"
#include "tests/tools/torture/torture_world.h"
#include "tools/torture/load/swarm.h"
#include "tools/torture/mutants/planted_faults.h"
#include "tools/torture/sim/ack_check.h"
#include "tools/torture/sim/disk_damage.h"
#include "tools/torture/sim/run.h"
#include "tools/torture/sim/seeds.h"
#include "tools/torture/sim/shrink.h"

namespace oncelog::torture {
namespace {

/// A disk that says yes to every sync of a log file and does nothing.
std::shared_ptr<Io> with_lying_syncs(std::shared_ptr<Io> io) {
  const auto plan = std::make_shared<FaultPlan>();
  FaultRule lie;
  lie.on = FaultPoint::kFsync;
  lie.file = "*.log";
  lie.times = -1;
  lie.lie = true;
  EXPECT_TRUE(plan->add(lie).ok());
  return std::make_shared<FaultIo>(std::move(io), plan);
}

std::string text_of(const std::vector<Failure>& failures) {
  std::string text;
  for (const Failure& failure : failures) {
    text += "seed " + std::to_string(failure.seed) + ": " +
            std::string(to_string(failure.violation.invariant)) + ": " + failure.violation.what +
            " (" + failure.how + ")\n";
  }
  return text;
}

SeedsResult run_some(std::uint32_t threads) {
  SeedsOptions options;
  options.first = 1;
  options.last = 6;
  options.threads = threads;
  return run_seeds(options);
}

// Runs in which the harness accused the engine wrongly: a sidecar of before a truncation was put
// back, which vouched for what was cut (515); an append that a full disk had refused was counted as
// stored when the next one was (557).
TEST(SimRun, AccusesNobodyOfWhatTheHarnessDid) {
  for (const std::uint64_t seed : {515U, 557U}) {
    SeedsOptions options;
    options.first = seed;
    options.last = seed;
    EXPECT_EQ(text_of(run_seeds(options).tally.failures), "");
  }
}

// On a full disk, one append fails before a reload, and the next ones after it, at the same offset.
TEST(SimRun, AllowsForAReloadBetweenTheErrorsOfPipelinedAppends) {
  SeedsOptions options;
  options.last = options.first = 2964473324;
  options.workloads = Workloads::kLog;

  EXPECT_EQ(text_of(run_seeds(options).tally.failures), "");
}

// A lost .txnindex forces a full scan of a log whose start offset is only in its sidecar.
TEST(SimRun, SavesAnAppendedStartOffsetInTheFirstRecoveryAfterAFullScan) {
  SeedsOptions options;
  options.last = options.first = 902580500;
  options.workloads = Workloads::kLog;

  EXPECT_EQ(text_of(run_seeds(options).tally.failures), "");
}

// A block of another log that brought a whole batch with it to where one began was served, and
// called broken: but nothing in a batch says to which log it belongs (`torture sim`).
TEST(DiskDamage, PutsNoWholeBatchOfAnotherLogWhereOneBegins) {
  TortureWorld world(2);
  for (LogNumber log = 0; log < 2; ++log) {
    for (int i = 0; i < 20; ++i)
      ASSERT_TRUE(world.plain(log).ok());
  }
  const std::array<std::string, 2> paths{"data/t-0/00000000000000000000.log",
                                         "data/t-1/00000000000000000000.log"};
  const auto first_batch = [](const SimDisk& disk, const std::string& path) {
    const std::vector<std::byte> bytes = *disk.read_file(path);
    const std::size_t size = 12 + load_be<std::uint32_t>(bytes, 8);
    return content_of(std::span(bytes).first(std::min(size, bytes.size())));
  };
  int misdirected = 0;
  for (std::uint64_t seed = 1; seed <= 500; ++seed) {
    const std::shared_ptr<SimDisk> disk = world.clone();
    sim::Random random(seed);

    const auto damage = corrupt(*disk, nullptr, random);

    if (!damage || damage->kind != FaultKind::kMisdirected) continue;
    ++misdirected;
    EXPECT_NE(first_batch(*disk, paths[0]), first_batch(*disk, paths[1])) << "seed " << seed;
  }
  EXPECT_GT(misdirected, 20);
}

// That an answer waits for its sync was held by what later crashes took: one that came early was
// seen only when a crash fell in between.
TEST(AckCheck, FindsAnAnswerBeforeItsSync) {
  TortureWorld world(1);
  ASSERT_TRUE(world.plain(0).ok());
  const Event answer = world.events.back();
  CheckCounts checks;
  EXPECT_FALSE(
      check_synced(world.disk(), {"data"}, world.history().log(0), answer, checks).has_value());

  const auto log = world.disk().paths();
  const auto path = std::find_if(log.begin(), log.end(),
                                 [](const std::string& name) { return name.ends_with(".log"); });
  SimIo other(world.clone());
  const auto file = other.files().open(*path, OpenMode::kReadWrite);
  ASSERT_TRUE(file.ok());
  std::vector<std::byte> byte(1);
  ASSERT_TRUE((*file)->read_at(30, byte).ok());
  byte[0] ^= std::byte{1};
  ASSERT_TRUE((*file)->write_at(30, byte).ok());

  const auto found = check_synced(other.disk(), {"data"}, world.history().log(0), answer, checks);

  ASSERT_TRUE(found.has_value());
  EXPECT_EQ(found->invariant, Invariant::kAckBeforeSync);
  EXPECT_EQ(checks.of(Invariant::kAckBeforeSync), 2U);
}

TEST(SwarmDraw, GivesValidConfigurationsThatDiffer) {
  std::size_t with_two_directories = 0;
  for (std::uint64_t seed = 0; seed < 500; ++seed) {
    const Swarm swarm = draw_swarm(seed);

    ASSERT_GE(swarm.logs.size(), 3U) << seed;
    for (const LogOptions& log : swarm.logs)
      ASSERT_TRUE(validate(log).ok()) << seed << ": " << to_string(validate(log).error());
    ASSERT_FALSE(swarm.codecs.empty()) << seed;
    if (swarm.data_dirs.size() == 2) ++with_two_directories;
  }
  EXPECT_GT(with_two_directories, 50U);
  EXPECT_LT(with_two_directories, 250U);
}

TEST(SwarmDraw, GivesTheSameOperationsForTheSameSeed) {
  EXPECT_EQ(draw_operations(draw_swarm(7)), draw_operations(draw_swarm(7)));
  EXPECT_NE(draw_operations(draw_swarm(7)), draw_operations(draw_swarm(8)));
}

TEST(SimRun, BreaksNoPromise) {
  const SeedsResult result = run_some(1);

  EXPECT_GT(result.tally.states, 500U);
  EXPECT_GT(result.tally.acknowledged_checked, result.tally.states);
  EXPECT_EQ(result.tally.violations, 0U) << text_of(result.tally.failures);
}

TEST(SimRun, IsTheSameOnOneThreadAndOnTwo) {
  const SeedsResult one = run_some(1);
  const SeedsResult two = run_some(2);

  EXPECT_EQ(one.trace_hash, two.trace_hash);
  EXPECT_EQ(one.tally.states, two.tally.states);
  EXPECT_EQ(one.tally.recoveries, two.tally.recoveries);
}

TEST(SimRun, FindsADiskThatLiesAboutSyncs) {
  RunOptions options;
  options.seed = 1;
  options.wrap_io = with_lying_syncs;

  const RunResult result = run_seed(options);

  EXPECT_GT(result.tally.violations, 0U);
}

TEST(SimReplay, TellsWhatBroke) {
  RunOptions options;
  options.seed = 1;
  options.wrap_io = with_lying_syncs;
  std::vector<std::string> lines;
  options.trace = [&](const std::string& line) { lines.push_back(line); };

  const RunResult traced = run_seed(options);
  options.trace = nullptr;
  const RunResult silent = run_seed(options);

  EXPECT_EQ(traced.trace_hash, silent.trace_hash) << "watching a run must not change it";
  const auto has = [&](const std::string& part) {
    return std::any_of(lines.begin(), lines.end(), [&](const std::string& line) {
      return line.find(part) != std::string::npos;
    });
  };
  EXPECT_TRUE(has("#1 "));
  EXPECT_TRUE(has("submitted batch 1 "));
  EXPECT_TRUE(has("VIOLATION "));
}

TEST(SimShrink, LeavesNoOperationThatIsNotNeeded) {
  RunOptions options;
  options.seed = 1;
  options.wrap_io = with_lying_syncs;

  const std::optional<Shrunk> shrunk = shrink(options, nullptr);

  ASSERT_TRUE(shrunk.has_value());
  EXPECT_LT(shrunk->operations, shrunk->operations_before / 2);
  const RunResult again = run_seed(shrunk->run);
  ASSERT_GT(again.tally.violations, 0U);
  EXPECT_EQ(again.tally.failures.front().violation.invariant, shrunk->failure.violation.invariant);
}

TEST(SimShrink, ReducesAFailureOfTheStoreWorkload) {
  RunOptions options{.wrap_io = with_lying_syncs, .workloads = Workloads::kStore};
  options.steps = std::vector<store_level::Step>(9, {"append", 3});

  const std::optional<Shrunk> shrunk = shrink(options, nullptr);

  ASSERT_TRUE(shrunk.has_value());
  EXPECT_LT(shrunk->operations, shrunk->operations_before);
  EXPECT_GT(run_seed(shrunk->run).tally.violations, 0U);
}

Tally run_security_seeds(std::string_view planted_fault) {
  Tally tally;
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    tally.add(
        run_seed(
            {.seed = seed, .wrap_io = wrapper_of(planted_fault), .workloads = Workloads::kSecurity})
            .tally);
  }
  return tally;
}

TEST(SecurityWorkload, PassesAndCountsItsStatesSeparately) {
  const Tally tally = run_security_seeds("");
  EXPECT_EQ(tally.violations, 0U) << tally.failures.front().violation.what;
  EXPECT_GT(tally.security_states, 500U);
  EXPECT_EQ(tally.states, 0U);
}

TEST(ProducerWorkload, NeitherABackupNorATruncationReopensATransactionOfADeletedSegment) {
  for (const std::uint64_t seed : {3289312672U, 3289313059U, 3289313421U}) {
    const Tally tally = run_seed({.seed = seed, .workloads = Workloads::kProducers}).tally;
    EXPECT_EQ(tally.violations, 0U) << seed;
  }
}

TEST(ProducerWorkload, PassesAndChecksRetriesAndPinnedPages) {
  Tally tally;
  for (std::uint64_t seed = 1; seed <= 100; ++seed)
    tally.add(run_seed({.seed = seed, .workloads = Workloads::kProducers}).tally);
  EXPECT_EQ(tally.violations, 0U) << tally.failures.front().violation.what;
  EXPECT_GT(tally.producer_states, 500U);
  EXPECT_GT(tally.checks.of(Invariant::kSequenceTwice), 100U);
  EXPECT_GT(tally.checks.of(Invariant::kValueChanged), 100U);
}

TEST(SecurityWorkload, FindsAMissingSync) {
  for (const char* const fault : {"security-unsynced", "security-name-unsynced"}) {
    const Tally tally = run_security_seeds(fault);
    ASSERT_GT(tally.violations, 0U) << fault;
    EXPECT_EQ(tally.failures.front().violation.invariant, Invariant::kAccessReverted);
  }
}

TEST(SimShrink, SaysNothingOfARunThatPasses) {
  RunOptions options;
  options.operations = std::vector<Operation>{{OperationKind::kAppend, 3}};
  options.steps = std::vector<store_level::Step>{{"append", 3}};

  EXPECT_FALSE(shrink(options, nullptr).has_value());
}

TEST(SeedPool, ReportsASeedThatIsDeadlocked) {
  std::atomic<std::uint64_t> stuck = 0;
  SeedsOptions options{.first = 7, .last = 7, .threads = 1, .stuck_seconds = 1};
  options.wrap_io = [&](std::shared_ptr<Io> io) {
    stuck.wait(0);
    return io;
  };
  options.on_stuck = [&](std::uint64_t seed) {
    stuck = seed;
    stuck.notify_all();
  };

  run_seeds(options);

  EXPECT_EQ(stuck, 7U);
}

}  // namespace
}  // namespace oncelog::torture
