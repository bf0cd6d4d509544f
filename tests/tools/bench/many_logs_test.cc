// The warm-up and the cold read of the many-log workload.
#include "tools/bench/workloads/many_logs.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/workloads/journal_progress.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

TEST(ManyLogs, EachEngineReadsTheWholeWarmUpOfItsOnlyLog) {
  const ProgramRun ran = tools::run_program(
      text("bench compare --workload many-logs --logs 1 --journal-mib 0 --warm-up-mib 3 "
           "--cold-read --ms 10 --rounds 1 --json --dir {}",
           ::testing::TempDir()));

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  const Json::Array& engines = summary["results"].items().at(0)["engines"].items();
  ASSERT_GE(engines.size(), 4U);
  for (const Json& engine : engines) {
    const std::string name(engine["name"].as_string());
    if (name == "limit" || name == "two-copy baseline") {
      EXPECT_EQ(engine.find("cold_bytes"), nullptr) << name;
    } else {
      EXPECT_GT(number_in(engine, "cold_bytes"), 3 << 20) << name;
    }
  }
}

TEST(ManyLogs, EachEngineReadsEveryOtherOf256Logs) {
  const ProgramRun ran = tools::run_program(
      text("bench compare --workload many-logs --logs 256 --journal-mib 16 --warm-up-mib 8 "
           "--cold-read --ms 10 --rounds 1 --json --dir {}",
           ::testing::TempDir()));

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  int readers = 0;
  for (const Json& engine : summary["results"].items().at(0)["engines"].items()) {
    if (engine.find("cold_ms") == nullptr) continue;
    ++readers;
    EXPECT_EQ(engine["cold_logs"].as_integer(), 128) << to_text(engine);
    // Each log has a random share, of at least 32 appends on average.
    EXPECT_GT(number_in(engine, "cold_bytes"), 3 << 20) << to_text(engine);
  }
  EXPECT_GE(readers, 2);
}

/// Two logs, with a short warm-up.
ProgramRun compare_two_logs(const std::string& options) {
  return tools::run_program(
      text("bench compare --workload many-logs --logs 2 --warm-up-mib 1 --dir {} {}",
           ::testing::TempDir(), options));
}

TEST(ManyLogs, DefaultsAreAnAutomaticJournalNewPagesAndARunWithoutWarnings) {
  const ProgramRun ran = compare_two_logs("--only journal --rounds 1 --json");

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  EXPECT_EQ(summary["journal_mib"].as_integer(), 0);
  EXPECT_EQ(summary["pages"].as_string(), "new");
  const Json& result = summary["results"].items().at(0);
  EXPECT_GE(number_in(result["engines"].items().at(0), "journals_appended"), 2);
  EXPECT_TRUE(result["warnings"].items().empty()) << to_text(result);
}

TEST(ManyLogs, ExtendedRunLastsUntilTwiceTheJournalIsAppended) {
  const ManyLogsWork work{
      .logs = 2, .journal_mib = 8, .run_ms = 1, .warm_up_mib = 8, .extends_run = true};

  const Result<ManyLogsRun> run =
      append_to_many_logs(::testing::TempDir(), work, CommitStrategy::kSharedJournal);

  ASSERT_OK(run);
  ASSERT_GT(run->journal_final_bytes, 0);
  const double appends = run->figures.per_second * static_cast<double>(run->run_ms) / 1000;
  // The headers add less than 128 bytes to a batch.
  EXPECT_GE(appends * (1024 + 128), 2 * static_cast<double>(run->journal_final_bytes));
}

TEST(ManyLogs, OutputSaysThatPagesAreReused) {
  const std::string options = "--only journal,two-copy --cache-mib 1 --ms 10 --rounds 1";

  const ProgramRun printed = compare_two_logs(options);
  const ProgramRun ran = compare_two_logs(options + " --json");

  EXPECT_TRUE(printed.out.contains("reused pages; all but the newest 1 MiB")) << printed.out;
  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  EXPECT_EQ(summary["pages"].as_string(), "reused");
  EXPECT_EQ(summary["cache_mib"].as_integer(), 1);
}

TEST(ManyLogs, RatioToRaftEngineHasARange) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);
  const std::string peer = directory->path() + "/peer";
  std::ofstream(peer) << "#!/bin/sh\necho '{\"per_second\": 4}'\n";
  std::filesystem::permissions(peer, std::filesystem::perms::owner_all);

  const ProgramRun ran = compare_two_logs(
      "--only journal,raft-engine --journal-mib 1 --ms 10 --rounds 2 --json --raft-engine " + peer);

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  const Json& journal = summary["results"].items().at(0)["engines"].items().at(0);
  EXPECT_DOUBLE_EQ(number_in(journal, "of_raft_engine"), number_in(journal, "per_second") / 4);
  EXPECT_EQ(journal["of_raft_engine_range"].items().size(), 2U);
}

TEST(ManyLogs, NewJournalOfAutomaticSizeIsNotWarm) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);
  StoreOptions options = journal_store_options(directory->path(), 1 << 20);
  const Result<StoreLogs> logs = create_store_logs(options, 1);
  ASSERT_OK(logs);
  ASSERT_OK(fill_journal(*logs, options));

  options.journal_bytes_max = 0;

  EXPECT_FALSE(is_journal_warm(*logs->store, options));
}

}  // namespace
}  // namespace oncelog::tools::bench
