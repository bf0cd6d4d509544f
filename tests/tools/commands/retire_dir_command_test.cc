// retire-dir, after a partition was moved to a second disk.
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"

namespace oncelog::tools {
namespace {

class RetireDir : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return directory_.path() + "/" + name; }
  ProgramRun produce() const { return run_program("produce " + at("a/t-0") + " </dev/null"); }
  ProgramRun retire(const std::string& flags = {}) const {
    return run_program("retire-dir " + at("b") + " " + at("a") + " " + flags);
  }
  void SetUp() override {
    ASSERT_EQ(produce().exit_code, 0);
    ASSERT_EQ(run_program("move " + at("a/t-0") + " " + at("b")).exit_code, 0);
  }

  TemporaryDirectory directory_ = TemporaryDirectory::make("oncelog-retire").value();
};

TEST_F(RetireDir, NamesTheLostPartitionsAndFreesTheirNames) {
  std::filesystem::remove_all(at("b"));
  EXPECT_NE(retire("--dry-run --json").out.find(R"("partitions":["t-0"])"), std::string::npos);
  EXPECT_NE(produce().errors.find("oncelog retire-dir"), std::string::npos);

  const ProgramRun retired = retire();

  EXPECT_EQ(retired.out, "retired " + at("b") + ": 1 partition lost\n  t-0\n") << retired.errors;
  EXPECT_EQ(produce().exit_code, 0);
}

TEST_F(RetireDir, RefusesADirectoryThatStillHasItsLogs) {
  const ProgramRun refused = retire();

  EXPECT_EQ(refused.exit_code, 2);
  EXPECT_NE(refused.errors.find("holds 1 log"), std::string::npos) << refused.errors;
}

}  // namespace
}  // namespace oncelog::tools
