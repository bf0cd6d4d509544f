// The bare device and the peers at a fixed rate.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/support/temp_directory.h"
#include "tests/tools/run_program.h"
#include "tools/bench/peers/baseline.h"
#include "tools/bench/report/saved_report.h"

namespace oncelog::tools::bench {
namespace {

TEST(BenchFixedRate, TheBareDeviceGetsEveryScheduledAppend) {
  const test::TempDirectory folder;

  const Result<Report> report =
      parse_report(tools::run_program("bench append --rate 20000 --with-device --record-bytes 777 "
                                      "--warm-up 0 --seconds 0.1 --json --dir " +
                                      folder.string())
                       .out);

  ASSERT_OK(report);
  EXPECT_EQ(report->series.at(1).name, "bare device");
  EXPECT_EQ(report->series.at(1).samples, 2000);
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
}

TEST(BenchFixedRate, CompareMeasuresEachEngineOrSaysWhyNot) {
  const test::TempDirectory folder;

  const Result<Json> output = parse_json(
      tools::run_program(
          "bench compare --rate 500 --logs 2 --warm-up 0 --ms 50 --rounds 1 --json --dir " +
          folder.string())
          .out);

  ASSERT_OK(output);
  EXPECT_EQ((*output)["engines"].items().size() + (*output)["missing"].items().size(), 4U);
  for (const Json& engine : (*output)["engines"].items()) {
    EXPECT_GT(number_in(engine, "p50_us"), 0) << to_text(engine);
    EXPECT_GE(number_in(engine, "p90_us"), number_in(engine, "p50_us")) << to_text(engine);
    EXPECT_GE(number_in(engine, "p99_us"), number_in(engine, "p90_us")) << to_text(engine);
    EXPECT_GE(number_in(engine, "p99_9_us"), number_in(engine, "p99_us")) << to_text(engine);
  }
}

TEST(BenchFixedRate, RefusesOptionsThatDoNotFit) {
  for (const std::string arguments :
       {"append --with-device", "compare --rate 10 --threads 2", "compare --rate 10 --workload job",
        "compare --rate 10 --cold-read", "compare --rate 1 --ms 10"}) {
    const ProgramRun ran = tools::run_program("bench " + arguments);
    EXPECT_EQ(ran.exit_code, 2) << arguments;
    EXPECT_NE(ran.errors.find("--rate"), std::string::npos) << ran.errors;
  }
}

}  // namespace
}  // namespace oncelog::tools::bench
