// The fetch-latency workload of `bench compare`.
#include <map>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/run_program.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/workloads/append_work.h"
#include "tools/bench/workloads/fill_log.h"
#include "tools/common/io_files.h"
#include "tools/common/json.h"
#include "tools/common/text.h"

namespace oncelog::tools::bench {
namespace {

TEST(FetchLatency, EachEngineReturnsOneBatchIfTwoExceedTheFetchSize) {
  const ProgramRun ran = tools::run_program(
      text("bench compare --workload fetch-latency --record-bytes 40000 --log-mib 2 --ms 10 "
           "--rounds 1 --json --dir {}",
           ::testing::TempDir()));

  ASSERT_EQ(ran.exit_code, 0) << ran.errors;
  const Json summary = parse_json(ran.out).value();
  std::map<std::string, std::string> fetches;
  for (const Json& row : summary["engines"].items()) {
    const std::string fetch(row["fetch"].as_string());
    fetches[std::string(row["name"].as_string())] += fetch + ' ';
    // A transaction also has a marker, and a fetch at the last offset returns only that.
    EXPECT_NEAR(number_in(row, "read_bytes"), 40'072, fetch == "committed" ? 20'000 : 0)
        << to_text(row);
  }
  EXPECT_EQ(fetches["oncelog"], "tailing cached cold committed ");
}

TEST(FetchLatency, RefusesABatchAboveTheFetchSize) {
  const ProgramRun ran = tools::run_program("bench compare --workload fetch-latency --records 65");

  EXPECT_NE(ran.exit_code, 0);
  EXPECT_NE(ran.errors.find("--records 65 with --record-bytes 1024"), std::string::npos)
      << ran.errors;
}

TEST(FetchLatency, EveryTenthTransactionOfTheLogIsAborted) {
  const Result<TemporaryDirectory> directory = TemporaryDirectory::make("oncelog-test");
  ASSERT_OK(directory);
  const Result<StoreLogs> opened =
      create_store_logs({.data_dirs = {directory->path()}, .background = false}, 1);
  ASSERT_OK(opened);
  Log& log = *opened->logs.front();

  ASSERT_OK(fill_transactions(log, {.bytes = 300'000, .records = 2, .value_bytes = 5000}));

  FetchBuffer buffer;
  const Result<FetchPage> page = log.fetch({.isolation = Isolation::kReadCommitted}, buffer);
  ASSERT_OK(page);
  EXPECT_EQ(page->last_stable_offset, 30 * 3);
  EXPECT_EQ(page->aborted().size(), 3U);
}

}  // namespace
}  // namespace oncelog::tools::bench
