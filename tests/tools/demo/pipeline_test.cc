// The demo's pipeline: a few kills, and the check that must see what went wrong.
#include "tools/cli/demo/pipeline.h"

#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"

namespace oncelog::tools {
namespace {

Json run_pipeline_demo(const std::string& arguments) {
  const ProgramRun run = run_program("demo pipeline --json " + arguments);
  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  const auto report = parse_json(run.out);
  return report.ok() ? *report : Json();
}

TEST(PipelineDemo, CountsEveryRecordOnceOverKills) {
  const Json report = run_pipeline_demo("--kills 6");

  EXPECT_EQ(report["kills"], Json(6));
  EXPECT_GT(report["transactions"].as_integer(), 0);
  EXPECT_GT(report["inputs"].as_integer(), 0);
  EXPECT_EQ(report["countedAgain"], Json(0));
  EXPECT_EQ(report["neverCounted"], Json(0));
}

TEST(PipelineDemo, LosesNothingWithoutTransactions) {
  EXPECT_EQ(run_pipeline_demo("--kills 3 --at-least-once")["neverCounted"], Json(0));
}

// What a crash between the results and the offsets does without a transaction.
TEST(PipelineCheck, SeesRecordsThatWereCountedAgainAndAGroupThatWentBack) {
  const test::TempDirectory directory;
  auto backend = demo::open_backend(directory.string());
  ASSERT_TRUE(backend.ok()) << to_string(backend.error());
  const auto source = Producer::open(*backend);
  for (const char* word : {"log", "offset", "log"})
    ASSERT_TRUE((*source)->send(demo::input_partition(0), {.value = word}).ok());
  const auto count_all = [&] {
    const auto pipeline = demo::Pipeline::open(*backend, demo::Guarantee::kExactlyOnce);
    ASSERT_TRUE(pipeline.ok()) << to_string(pipeline.error());
    const auto counted = (*pipeline)->step(0);
    ASSERT_TRUE(counted.ok()) << to_string(counted.error());
    ASSERT_EQ(*counted, 3U);
  };
  count_all();
  const auto good = demo::check_pipeline(*backend);
  ASSERT_TRUE(good.ok());
  EXPECT_EQ(good->inputs, 3);
  EXPECT_EQ(good->words, 2);
  EXPECT_EQ(good->repeated + good->missing, 0);
  EXPECT_TRUE(good->violations.empty()) << good->violations.front();

  const GroupOffset back{.partition = demo::input_partition(0), .offset = 0};
  ASSERT_TRUE(backend->offsets->commit(demo::kPipelineGroup, {back}).ok());
  count_all();

  const auto bad = demo::check_pipeline(*backend);
  ASSERT_TRUE(bad.ok());
  EXPECT_EQ(bad->repeated, 3);
  ASSERT_EQ(bad->violations.size(), 1U);
  EXPECT_NE(bad->violations.front().find("went back"), std::string::npos)
      << bad->violations.front();
}

}  // namespace
}  // namespace oncelog::tools
