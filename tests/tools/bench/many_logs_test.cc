// The warm-up and the cold read of the many-log workload.
#include "tools/bench/workloads/many_logs.h"

#include <cstdint>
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
