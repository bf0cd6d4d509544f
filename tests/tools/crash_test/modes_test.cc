// Crash tests without root, of files and directories whose modes lock their owner out.
#include <sys/prctl.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <functional>
#include <string>

#include <gtest/gtest.h>

#include "tests/support/assert_ok.h"
#include "tests/tools/crash_test/crash_test_fixture.h"
#include "tools/torture/crash_test/trace/directory.h"

namespace oncelog::crash_test {
namespace {

/// Leaves a file of mode 0 with two names, in directories that cannot be listed or searched.
constexpr const char* kLockingWorkload =
    "set -e; mkdir -p outer/inner; echo saved >outer/inner/data; ln outer/inner/data twin;"
    "sync twin outer/inner outer .; chmod 0 twin; chmod 300 outer/inner; chmod 600 outer; echo "
    "done";
constexpr const char* kLockedCheck =
    "! read -r line || { [ $(stat -c %a outer) = 600 ] && chmod 700 outer &&"
    "[ $(stat -c %a outer/inner) = 300 ] && [ $(stat -c %a%h twin) = 02 ] && chmod 400 twin &&"
    "grep -q saved outer/inner/data; }";

class RestrictiveModes : public CrashTestFixture {
 protected:
  static constexpr uid_t kUser = 54321;

  void SetUp() override {
    if (::geteuid() == 0 && ::chown(root_.path().c_str(), kUser, kUser) != 0)
      GTEST_SKIP() << "this user namespace has no user but root";
  }

  void TearDown() override { EXPECT_OK(remove_directory(root_.string())); }

  /// Runs `test` in a child process without root, and matches the text that it returns.
  static void expect_without_root(const std::function<std::string()>& test, const char* pattern) {
    EXPECT_EXIT(print_without_root(test), ::testing::ExitedWithCode(0), pattern);
  }

  void expect_report(const std::string& workload, const std::string& check, const char* pattern) {
    expect_without_root([&] { return run(workload, check); }, pattern);
  }

 private:
  [[noreturn]] static void print_without_root(const std::function<std::string()>& test) {
    if (::geteuid() == 0 && (::setgid(kUser) != 0 || ::setuid(kUser) != 0)) ::_exit(1);
    ::prctl(PR_SET_DUMPABLE, 1);  // ptrace needs this after a change of the user
    std::fputs(test().c_str(), stderr);
    ::_exit(0);
  }
};

TEST_F(RestrictiveModes, FileOfMode0PassesOnlyIfItIsSynced) {
  const std::string write = "set -e; (umask 777; echo saved >new); stat -c %a new | grep -qx 0;";
  const std::string publish = "mv new data; sync .; echo done";

  expect_report(write + "chmod 644 new; sync new;" + publish, kSavedCheck, "^covered.*\npassed");
  expect_report(write + "chmod 644 new;" + publish, kSavedCheck, "FAILED");
}

TEST_F(RestrictiveModes, WriteOnlyFileOfTheSetupIsRecorded) {
  options_.setup = "mkdir d; echo old >d/data; ln d/data data; chmod 200 data; chmod 0 d";

  expect_report("set -e; echo saved >data; sync -f .; echo done",
                "[ $(stat -c %a d) = 0 ] && [ $(stat -c %a data) = 200 ] && chmod 400 data && {" +
                    std::string(" ") + kSavedCheck + "; }",
                "^covered.*\npassed");
}

TEST_F(RestrictiveModes, AreKeptInEachStateAndRemovedAtTheEnd) {
  expect_report(kLockingWorkload, kLockedCheck, "^covered.*\npassed");

  EXPECT_TRUE(std::filesystem::is_empty(root_.path()));
}

TEST_F(RestrictiveModes, DoNotStopTheRecordingOfARecovery) {
  options_.recover = "touch seen";

  expect_report(kLockingWorkload, kLockedCheck, "^covered.*\npassed");
}

TEST_F(RestrictiveModes, DoNotStopTheTestOfTheCheck) {
  options_.setup = "mkdir d; echo old >d/old; echo old >d/gone; chmod 0 d/old";

  expect_report("set -e; rm d/gone; echo saved >d/data; chmod 0 d/data; chmod 500 d; echo done",
                "true", "^INCOMPLETE: the check accepts both");
}

TEST_F(RestrictiveModes, AreKeptInAStateAfterAKillAndInItsReplay) {
  options_.method = Method::kKill;
  options_.states = 1;

  expect_without_root(
      [this] {
        std::string report = run(kLockingWorkload, "false");
        if (result_.failures.empty()) return report;
        options_.method = Method::kReplay;
        options_.replay = result_.failures.front().kept;
        const std::string first = run("", kLockedCheck);
        return first + run("", kLockedCheck);
      },
      "passed.*passed");
}

}  // namespace
}  // namespace oncelog::crash_test
