// The recorder reproduces a directory exactly, or refuses the program.
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/crash_test/crash_test_fixture.h"

namespace oncelog::crash_test {
namespace {

/// A container's filter takes precedence over the recorder's, which then never sees the call.
bool is_io_uring_filtered() {
  return ::prctl(PR_GET_SECCOMP) > 0 && ::syscall(SYS_io_uring_setup, 0, nullptr) < 0 &&
         (errno == EPERM || errno == ENOSYS);
}

class CallRecorder : public CrashTestFixture {
 protected:
  std::string outside(const std::string& name) const { return root_.path() / name; }
};

TEST_F(CallRecorder, ReproducesLinksModesHolesAndCopies) {
  const std::string listing =
      "{ find . -mindepth 1 -printf '%p %y %m %n %l\\n'; find . -type f -exec cksum {} +; } | sort";
  options_.setup = "mkdir old; seq 2000 >old/file; ln old/file old/twin; ln -s file old/link";
  options_.states = 3;

  const std::string report = run(
      "set -e; cp -a old new; echo more >>new/link; ln -s missing dangling; echo x >dangling;"
      "mkfifo pipe; cat pipe >piped & echo y >pipe; wait; truncate -s 100000 sparse;"
      "echo z | dd of=sparse bs=1 seek=50000 conv=notrunc; fallocate -l 9000 allocated;"
      "fallocate -p -o 100 -l 5000 old/file; mv new renamed; rm old/twin; chmod 500 renamed;"
      "echo w >" +
          outside("moved") + "; mv " + outside("moved") + " .; sync -f .;" + listing + " | cksum",
      "! read -r line || [ \"$line\" = \"$(" + listing + " | cksum)\" ]");

  EXPECT_TRUE(has_text(report, "\npassed"));
  EXPECT_GT(result_.states_with_lines, 0U);
}

TEST_F(CallRecorder, OrdersTheAppendsOfConcurrentProcesses) {
  options_.states = 3;
  const std::string report =
      run("for p in a b c; do (for i in $(seq 50); do echo $p$i >>data; done) & done; wait;"
          "sync data .; cksum <data",
          "! read -r line || [ \"$line\" = \"$(cksum <data)\" ]");

  EXPECT_TRUE(has_text(report, "\npassed"));
}

TEST_F(CallRecorder, FollowsAWorkloadThatKillsItsWriters) {
  options_.accepted_gaps = {"check"};
  options_.states = 1;
  const std::string report =
      run("for i in $(seq 20); do (while :; do echo x >>data$i; mkdir d; rmdir d; done) 2>&- &"
          "until [ -s data$i ]; do :; done; kill -9 $!; wait; done; echo done",
          "true");

  EXPECT_TRUE(has_text(report, "\npassed"));
}

TEST_F(CallRecorder, EndsAnEndlessWorkloadAndItsDaemons) {
  options_.states = 1;
  options_.workload_ms = 1;
  const std::string report =
      run("setsid sleep 600 & echo $! >pid; sync pid .; echo started; while :; do :; done",
          "[ -s pid ] && ! [ -e /proc/$(cat pid) ]");

  EXPECT_TRUE(has_text(report, "\npassed"));
  EXPECT_TRUE(std::filesystem::is_empty(root_.path()));
  ASSERT_EQ(result_.warnings.size(), 1U);
  EXPECT_TRUE(has_text(result_.warnings[0], "raise --workload-seconds"));
}

TEST_F(CallRecorder, StartsTheTimeLimitAtTheFirstLine) {
  options_.workload_ms = 1;

  EXPECT_TRUE(has_text(run("sleep 0.1; echo saved >data; echo done", kSavedCheck), "FAILED"));
}

TEST_F(CallRecorder, RefusesIoUringAndSaysSo) {
  if (is_io_uring_filtered()) GTEST_SKIP() << "a seccomp filter refuses io_uring";
  ASSERT_TRUE(has_text(run(sample_writer("io_uring"), kSavedCheck), "\npassed"));

  ASSERT_EQ(result_.warnings.size(), 1U);
  EXPECT_TRUE(has_text(result_.warnings[0], "refused io_uring_setup"));
}

TEST_F(CallRecorder, CannotInjectFaultsIntoAProgramThatNeedsIoUring) {
  if (is_io_uring_filtered()) GTEST_SKIP() << "a seccomp filter refuses io_uring";
  options_.faults = {FaultKind::kSync};

  EXPECT_TRUE(has_text(run(sample_writer("io_uring broken"), "true"),
                       "the block recorder cannot take over"));
}

TEST_F(CallRecorder, RejectsAnUnsupportedOperation) {
  EXPECT_TRUE(has_text(run(sample_writer("exchange"), "true"), "cannot record renameat2"));
}

TEST_F(CallRecorder, RejectsAChangeThatItDidNotSee) {
  options_.setup = "touch data; ln data " + outside("twin");

  EXPECT_TRUE(has_text(run("echo saved >" + outside("twin"), "true"), "data was changed in a way"));
}

TEST_F(CallRecorder, RejectsARecordingAboveItsLimit) {
  options_.recording_mib = 1;

  EXPECT_TRUE(has_text(run("head -c 2000000 /dev/zero >data; echo done", "true"),
                       "the recording exceeds 1 MiB"));
}

TEST_F(CallRecorder, RejectsAWorkloadThatChangesNothing) {
  options_.setup = "echo old >data";

  EXPECT_TRUE(has_text(run("sync data; echo done", "true"), "changed no file"));
}

TEST_F(CallRecorder, RejectsAWorkloadWhoseDataIsElsewhere) {
  const std::string file = outside("data");

  EXPECT_TRUE(has_text(run("touch lock; echo saved >" + file + "; sync " + file, "true"),
                       "keeps its data outside its working directory"));
}

TEST_F(CallRecorder, ExplainsARefusedLinkFromOutside) {
  EXPECT_TRUE(has_text(run("touch " + outside("new") + "; ln " + outside("new") + " data", "true"),
                       "EXDEV"));
}

TEST_F(CallRecorder, ReportsAFailedWorkloadOrSetup) {
  EXPECT_TRUE(
      has_text(run("touch data; echo why >&2; exit 3", "true"), "the workload exited with 3: why"));
  options_.setup = "exit 4";
  EXPECT_TRUE(has_text(run("touch data", "true"), "the setup exited with 4"));
}

}  // namespace
}  // namespace oncelog::crash_test
