// `oncelog torture disk` on this machine's file systems, or a clear line where it cannot be.
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tests/tools/torture/own_temporary_files.h"
#include "tools/common/json.h"
#include "tools/torture/disk/file_system.h"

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
  OwnTemporaryFiles temporary_files_;
  std::string names_;
};

TEST_F(DiskRun, FindsNothingBrokenOnAnyFileSystem) {
  const ProgramRun run = run_program("torture disk --fs " + names_ + " --seconds 8 --json");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  const Json summary = summary_of(run);
  EXPECT_GT(summary["crash_states"].as_integer(), 0);
  EXPECT_GT(summary["acked_checked"].as_integer(), 0);
  EXPECT_EQ(summary["violations"].as_integer(-1), 0);
  EXPECT_EQ(summary["unmountable"].as_integer(-1), 0);
  EXPECT_TRUE(temporary_files_.all_gone());
}

TEST_F(DiskRun, FindsOutADiskThatLiesAboutFlushes) {
  const std::string one = names_.substr(0, names_.find(','));
  const ProgramRun run = run_program("torture disk --lie --fs " + one + " --seconds 6 --json");

  EXPECT_EQ(run.exit_code, 1) << run.out << run.errors;
  EXPECT_GT(summary_of(run)["states_violated"].as_integer(), 0);
  EXPECT_TRUE(temporary_files_.all_gone());
}

TEST(DiskCommand, RefusesAFileSystemThatItDoesNotKnow) {
  const ProgramRun run = run_program("torture disk --fs ext4,fat");

  EXPECT_EQ(run.exit_code, 2);
  EXPECT_NE(run.errors.find("--fs"), std::string::npos);
}

TEST(DiskCommand, SaysWhyItIsSkippedAndThatNothingIsWrong) {
  if (!why_no_disks() && !why_unavailable(FileSystemKind::kExt4))
    GTEST_SKIP() << "everything that it needs is here";

  const ProgramRun run = run_program("torture disk --fs ext4 --seconds 1 --json");

  EXPECT_EQ(run.exit_code, 0);
  EXPECT_NE(run.errors.find("ext4 is skipped: "), std::string::npos);
  EXPECT_TRUE(summary_of(run)["skipped"].as_bool());
}

}  // namespace
}  // namespace oncelog::torture::disk
