// Signals sent to the running program.
#include "tools/common/interrupt.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <functional>

#include <poll.h>

#include "tests/tools/writes/broker_directory.h"

namespace oncelog::tools {
namespace {

namespace fs = std::filesystem;

class Interrupted : public BrokerDirectory {
 protected:
  /// Sends the signal once the program has read `input` and `is_ready` holds.
  static void interrupt(const std::string& arguments, int number, const std::string& input,
                        const std::function<bool()>& is_ready) {
    fs::create_directory("scratch");
    const std::string command =
        text("export TMPDIR=\"$PWD/scratch\"; exec {} {} >output 2>&1", ONCELOG_PROGRAM, arguments);
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe2(ends.data(), O_CLOEXEC), 0);
    ASSERT_EQ(::write(ends[1], input.data(), input.size()), std::ssize(input));
    const pid_t child = ::fork();
    ASSERT_GE(child, 0);
    if (child == 0) {
      std::signal(number, SIG_DFL);
      ::dup2(ends[0], STDIN_FILENO);
      ::execl("/bin/sh", "sh", "-c", command.c_str(), nullptr);
      ::_exit(127);
    }
    int status = 0;
    for (int unread = 1; unread > 0 || !is_ready(); ::poll(nullptr, 0, 5)) {
      ASSERT_EQ(::waitpid(child, &status, WNOHANG), 0) << contents("output");
      ASSERT_EQ(::ioctl(ends[0], FIONREAD, &unread), 0);
    }
    ::kill(child, number);
    ::waitpid(child, &status, 0);
    ::close(ends[0]);
    ::close(ends[1]);
    EXPECT_TRUE(WIFSIGNALED(status) && WTERMSIG(status) == number) << contents("output");
  }

  static bool scratch_has_a_segment() {
    std::error_code error;
    for (fs::recursive_directory_iterator entry("scratch", error), end; !error && entry != end;
         entry.increment(error)) {
      if (entry->path().extension() == ".log") return true;
    }
    return false;
  }
};

TEST_F(Interrupted, ProduceStoresCompleteLinesAndClosesCleanly) {
  const std::string marker = contents(kMarker);
  for (const int number : kInterruptSignals) {
    interrupt(text("produce data/t-{} --force", number), number, "one\ntwo\nthr",
              [] { return true; });

    EXPECT_EQ(contents("output"), "2 records at offsets 0 to 1\n");
    EXPECT_EQ(run(text("consume data/t-{}", number)), "one\ntwo\n");
    EXPECT_EQ(contents(kMarker), marker);
  }
}

TEST_F(Interrupted, ProduceAbortsItsTransaction) {
  interrupt("produce data/t-0 --transaction --force", SIGINT, "one\n", [] { return true; });

  EXPECT_EQ(contents("output"), "1 record at offset 0, aborted\n");
  run("produce data/t-0 <lines");
  EXPECT_EQ(run("consume data/t-0 --read-committed"), contents("lines"));
}

TEST_F(Interrupted, ScratchDirectoriesAreRemovedWhileThreadsAndProcessesWriteToThem) {
  for (const char* const command :
       {"bench append --rate 100 --seconds 600 --dir scratch", "demo --seconds 600"}) {
    interrupt(command, SIGINT, "", scratch_has_a_segment);

    EXPECT_TRUE(fs::is_empty("scratch")) << command;
  }
}

}  // namespace
}  // namespace oncelog::tools
