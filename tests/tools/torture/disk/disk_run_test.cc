// `oncelog torture disk` on this machine's file systems, or a clear line where it cannot be.
#include <sys/syscall.h>

#include <cerrno>
#include <string>

#include <gtest/gtest.h>

#include "tests/storage/io/sandbox.h"
#include "tests/support/temp_directory.h"
#include "tests/support/waiting.h"
#include "tests/tools/run_program.h"
#include "tests/tools/torture/own_temporary_files.h"
#include "tools/common/json.h"
#include "tools/torture/disk/devices.h"

namespace oncelog::torture::disk {
namespace {

using tools::Json;
using tools::ProgramRun;
using tools::run_program;

Json summary_of(const ProgramRun& run) {
  std::string text = run.out;
  while (!text.empty() && text.back() == '\n')
    text.pop_back();
  const auto parsed = tools::parse_json(text.substr(text.rfind('\n') + 1));
  return parsed.ok() ? *parsed : Json();
}

/// Repeats the command for longer and longer until it fails or its summary has a positive `count`.
ProgramRun run_disk_until(const std::string& arguments, const char* count) {
  ProgramRun run;
  EXPECT_TRUE(test::with_growing_window(3000, [&](std::int64_t ms) {
    run = run_program("torture disk --seed 1 --json " + arguments + " --seconds " +
                      std::to_string(ms / 1000));
    return run.exit_code != 0 || summary_of(run)[count].as_integer() > 0;
  }));
  return run;
}

class DiskRun : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = why_no_disks()) GTEST_SKIP() << "no real disks here: " << *why;
    for (const FileSystemKind kind : kFileSystems) {
      if (why_unavailable(kind)) continue;
      if (!names_.empty()) names_ += ',';
      names_ += to_string(kind);
    }
    if (names_.empty()) GTEST_SKIP() << "no file system can be made here";
  }
  test::TempDirectory histories_;  // created first, so it is not among the run's temporary files
  OwnTemporaryFiles temporary_files_;
  std::string names_;
};

TEST_F(DiskRun, FindsNothingBrokenOnAnyFileSystem) {
  const ProgramRun run = run_disk_until("--fs " + names_, "acked_checked");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  const Json summary = summary_of(run);
  EXPECT_GT(summary["crash_states"].as_integer(), 0);
  EXPECT_GT(summary["acked_checked"].as_integer(), 0);
  EXPECT_GT(summary["guarantees"].items().at(0)["checks"].as_integer(), 0);
  EXPECT_EQ(summary["violations"].as_integer(-1), 0);
  EXPECT_EQ(summary["unmountable"].as_integer(-1), 0);
  EXPECT_TRUE(temporary_files_.all_gone());
}

TEST_F(DiskRun, FindsOutADiskThatLiesAboutFlushes) {
  const std::string one = names_.substr(0, names_.find(','));
  const std::string history = histories_.string() + "/history";
  const ProgramRun run =
      run_disk_until("--lie --history " + history + " --fs " + one, "states_violated");

  EXPECT_EQ(run.exit_code, 1) << run.out << run.errors;
  EXPECT_GT(summary_of(run)["states_violated"].as_integer(), 0);
  EXPECT_NE(tools::read_and_remove(history).find(R"("type":"violation")"), std::string::npos);
  EXPECT_TRUE(temporary_files_.all_gone());
}

TEST(DiskCommand, RefusesAFileSystemThatItDoesNotKnow) {
  const ProgramRun run = run_program("torture disk --fs ext4,fat");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("--fs"), std::string::npos);
}

TEST(DiskCommand, SaysWhyItIsSkippedAndThatNothingIsWrong) {
  const int code = run_in_child([] {
    refuse_call(SYS_unshare, EPERM);  // as in an unprivileged container
    const ProgramRun run = run_program("torture disk --fs ext4 --seconds 1 --json");
    return ::oncelog::check(run.exit_code == 0 &&
                                run.errors.find("ext4 is skipped: ") != std::string::npos &&
                                summary_of(run)["skipped"].as_bool(),
                            run.out + run.errors);
  });

  if (code == kSandboxSkipped) GTEST_SKIP() << "no seccomp";
  EXPECT_EQ(code, 0);
}

}  // namespace
}  // namespace oncelog::torture::disk
