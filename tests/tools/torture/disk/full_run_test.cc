// `oncelog torture full` on this machine, or a clear line where it cannot be.
#include <sys/syscall.h>

#include <cerrno>
#include <string>

#include <gtest/gtest.h>

#include "tests/storage/io/sandbox.h"
#include "tests/tools/run_program.h"
#include "tests/tools/torture/own_temporary_files.h"
#include "tools/torture/full/rounds.h"

namespace oncelog::torture::full {
namespace {

using tools::ProgramRun;
using tools::run_program;

// H-081, H-115 on a real file system.
TEST(FullRun, BreaksNoPromiseOnAFullDisk) {
  if (const auto why = why_unavailable_here()) GTEST_SKIP() << "no real disk here: " << *why;
  const OwnTemporaryFiles temporary_files;

  const ProgramRun run = run_program("torture full --seed 1 --rounds 6 --json");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  EXPECT_NE(run.out.find("\"rounds\":6"), std::string::npos) << run.out;
  EXPECT_NE(run.out.find("\"shared_journal_rounds\":4"), std::string::npos) << run.out;
  EXPECT_NE(run.out.find(R"(is freed.","checks":6})"), std::string::npos) << run.out;
  EXPECT_TRUE(temporary_files.all_gone());
}

TEST(FullRun, SaysWhyItIsSkipped) {
  const int code = run_in_child([] {
    refuse_call(SYS_unshare, EPERM);  // as in an unprivileged container
    const ProgramRun run = run_program("torture full --rounds 1");
    return ::oncelog::check(run.exit_code == 0 && run.errors.find("skipped: ") != std::string::npos,
                            run.out + run.errors);
  });

  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp";
  EXPECT_EQ(code, 0);
}

}  // namespace
}  // namespace oncelog::torture::full
