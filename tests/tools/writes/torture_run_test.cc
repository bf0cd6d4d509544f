// `torture run` with kills. tests/tools/crash_test covers power loss.
#include <filesystem>
#include <fstream>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/golden.h"
#include "tests/tools/run_program.h"
#include "tools/common/json.h"
#include "tools/common/shell_word.h"

namespace oncelog::tools {
namespace {

class TortureRun : public ::testing::Test {
 protected:
  ProgramRun kill(const std::string& workload, const std::string& check,
                  const std::string& flags = "--workload-seconds 600") const {
    return run_program("torture run --crash kill --states 4 --json --keep " +
                       root_.path().string() + " --workload " + shell_word(workload) + " --check " +
                       shell_word(check) + ' ' + flags);
  }
  static std::string first_line(const std::string& path) {
    std::string line;
    std::getline(std::ifstream(path), line);
    return line;
  }

  test::TempDirectory root_;
};

TEST_F(TortureRun, KillsAnEndlessWorkloadAndLeavesNoFiles) {
  const ProgramRun run =
      kill("while :; do echo >>file; echo; done", "touch file; [ $(wc -l) -le $(wc -l <file) ]",
           "--workload-seconds 0.05");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
  EXPECT_EQ(parse_json(run.out).value()["states"].as_integer(), 4);
  EXPECT_TRUE(std::filesystem::is_empty(root_.path()));
}

TEST_F(TortureRun, KeepsTheStateFromBeforeTheCheckWithItsCompleteLines) {
  const ProgramRun run = kill("echo old >file; echo a; printf b", "cat; echo new >file; false");

  ASSERT_EQ(run.exit_code, 1) << run.errors;
  const Json failure = parse_json(run.out).value()["failure"];
  const std::string kept(failure["kept"].as_string());
  EXPECT_EQ(failure["output"].as_string(), "a\n");
  EXPECT_EQ(run_program("torture run --check 'grep a && rm file' --replay " + kept).exit_code, 0);
  EXPECT_EQ(first_line(kept + "/state/file"), "old");
}

TEST_F(TortureRun, EndsDaemonsBeforeTheCheck) {
  const ProgramRun run =
      kill("setsid sh -c 'echo $$ >pid; exec sleep 600' & until [ -s pid ]; do :; done",
           "! [ -s pid ] || ! [ -e /proc/$(cat pid) ]",
           "--workload-seconds 600 --accept-gap no_lines --accept-gap check");

  EXPECT_EQ(run.exit_code, 0) << run.out << run.errors;
}

TEST_F(TortureRun, ReportsAHangingCheckInItsPage) {
  const std::string page = root_.path() / "page.html";

  EXPECT_EQ(kill("touch file; echo", "sleep 600", "--check-seconds 0.05 --html " + page).exit_code,
            1);

  std::string html;
  std::getline(std::ifstream(page), html, '\0');
  EXPECT_NE(html.find("the check exceeded 50 ms"), std::string::npos);
}

TEST_F(TortureRun, FailsUntilEachGapThatTestedNothingIsAccepted) {
  const auto run_with = [&](const std::string& flags) {
    return kill("touch file", "true", "--workload-seconds 600 " + flags);
  };

  EXPECT_NE(run_with("").out.find("printed no line"), std::string::npos);
  for (const char* const flags : {"", "--accept-gap check", "--accept-gap no_lines"})
    EXPECT_EQ(run_with(flags).exit_code, 2) << flags;
  EXPECT_EQ(run_with("--accept-gap check --accept-gap no_lines").exit_code, 0);
}

TEST_F(TortureRun, AcceptsOnlyKnownKindsOfGap) {
  const std::string workload = "touch file; echo";

  EXPECT_EQ(kill(workload, "true", "--workload-seconds 600 --strict --accept-gap check").exit_code,
            0);
  for (const std::string kind : {"unknown", "data_elsewhere"}) {
    const ProgramRun run = kill(workload, "true", "--accept-gap " + kind);
    EXPECT_EQ(run.exit_code, 2);
    EXPECT_NE(run.errors.find("cannot accept '" + kind), std::string::npos) << run.errors;
  }
}

TEST_F(TortureRun, DistinguishesBrokenCommandsFromViolations) {
  EXPECT_EQ(kill("false", "true").exit_code, 2);
  EXPECT_EQ(kill("touch file", "./missing").exit_code, 2);
  EXPECT_EQ(kill("echo", "true").exit_code, 2);  // changes no file
  EXPECT_EQ(kill("touch file", "true", "--faults sync").exit_code, 2);
  EXPECT_EQ(run_program("torture run --workload 'touch a' --check true --faults x").exit_code, 2);
  EXPECT_EQ(run_program("torture run --workload true").exit_code, 2);
  EXPECT_EQ(run_program("torture run --check true --replay " + root_.path().string()).exit_code, 2);
}

}  // namespace
}  // namespace oncelog::tools
