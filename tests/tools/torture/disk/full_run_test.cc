// `oncelog torture full` on this machine, or a clear line where it cannot be.
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tests/tools/torture/own_temporary_files.h"
#include "tools/torture/full/rounds.h"

namespace oncelog::torture::full {
namespace {

using tools::ProgramRun;
using tools::run_program;

// H-081, H-115 on a real file system.
TEST(FullRun, BreaksNoPromiseOnAFullDisk) {
  if (const auto why = why_not_here()) GTEST_SKIP() << "no real disk here: " << *why;
  const OwnTemporaryFiles temporary_files;

  const ProgramRun run = run_program("torture full --rounds 6 --json");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  EXPECT_NE(run.out.find("\"rounds\":6"), std::string::npos) << run.out;
  EXPECT_TRUE(temporary_files.all_gone());
}

TEST(FullRun, SaysWhyItIsSkipped) {
  if (!why_not_here()) GTEST_SKIP() << "everything that it needs is here";

  const ProgramRun run = run_program("torture full --rounds 1");

  EXPECT_EQ(run.exit_code, 0);
  EXPECT_NE(run.errors.find("skipped: "), std::string::npos);
}

}  // namespace
}  // namespace oncelog::torture::full
