// fork, SIGKILL and waitpid.
#include "tools/torture/kill/child.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <ctime>

#include <poll.h>

#include "storage/io/os_error.h"

namespace oncelog::torture {
Result<Child> Child::start(const std::function<int(int bell)>& live) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return os_error(errno, "cannot create a pipe", {});
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(0);  // it died before
    ::close(ends[0]);
    ::_exit(live(ends[1]));
  }
  const Error error = os_error(errno, "cannot start a process", {});
  ::close(ends[1]);
  if (child < 0) {
    ::close(ends[0]);
    return error;
  }
  return Child(child, ends[0]);
}

Child::~Child() {
  if (child_ > 0) {
    kill();
    wait();
  }
  if (bell_ >= 0) ::close(bell_);
}

Child::Heard Child::listen(Clock::time_point deadline, char& ring) {
  while (true) {
    const auto left =
        std::max(std::chrono::nanoseconds(0),
                 std::chrono::duration_cast<std::chrono::nanoseconds>(deadline - Clock::now()));
    constexpr std::int64_t kSecond = 1'000'000'000;
    const timespec wait{left.count() / kSecond, left.count() % kSecond};
    pollfd ready{bell_, POLLIN, 0};
    const int count = ::ppoll(&ready, 1, &wait, nullptr);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return Heard::kSilence;
    const ssize_t got = ::read(bell_, &ring, 1);
    if (got < 0 && errno == EINTR) continue;
    return got == 1 ? Heard::kRing : Heard::kGone;
  }
}

void Child::kill() const {
  if (child_ > 0) ::kill(child_, SIGKILL);
}

int Child::wait() {
  int status = 0;
  while (::waitpid(child_, &status, 0) < 0 && errno == EINTR) {
  }
  child_ = -1;
  return status;
}

}  // namespace oncelog::torture
