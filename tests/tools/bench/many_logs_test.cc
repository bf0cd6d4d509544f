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
      EXPECT_EQ(engine.find("read_bytes"), nullptr) << name;
    } else {
      EXPECT_GT(number_in(engine, "read_bytes"), 3 << 20) << name;
    }
  }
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
