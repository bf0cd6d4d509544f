// move, on a log that produce wrote.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/run_program.h"
#include "tools/common/io_files.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class Move : public ::testing::Test {
 protected:
  std::string at(const std::string& name) const { return root_.path() + "/" + name; }
  void SetUp() override {
    std::ofstream(at("lines")) << "one\ntwo\nthree\n";
    const ProgramRun run = run_program("produce " + at("a/t-0") + " <" + at("lines"));
    ASSERT_EQ(run.exit_code, 0) << run.errors;
  }

  TemporaryDirectory root_ = TemporaryDirectory::make("oncelog-move").value();
};

TEST_F(Move, BringsAPartitionToAnotherDataDirectory) {
  const ProgramRun moved = run_program("move " + at("a/t-0") + " " + at("b"));

  ASSERT_EQ(moved.exit_code, 0) << moved.errors;
  EXPECT_FALSE(fs::exists(at("a/t-0")));
  EXPECT_EQ(run_program("consume " + at("b/t-0")).out, "one\ntwo\nthree\n");
  EXPECT_EQ(run_program("verify " + at("a") + " " + at("b")).exit_code, 0);
}

TEST_F(Move, ReplacesNothing) {
  fs::copy(at("a"), at("b"), fs::copy_options::recursive);

  const ProgramRun moved = run_program("move " + at("a/t-0") + " " + at("b"));

  EXPECT_EQ(moved.exit_code, 2);
  EXPECT_NE(moved.errors.find("a second directory"), std::string::npos) << moved.errors;
  EXPECT_TRUE(fs::exists(at("a/t-0")));
  EXPECT_EQ(run_program("move " + at("a/t-0") + " " + at("a")).exit_code, 2);
}

}  // namespace
}  // namespace oncelog::tools
