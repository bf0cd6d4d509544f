// Starts, listens to and kills a child process.
#include "tools/torture/kill/child.h"

#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <ctime>

#include <poll.h>

#include "tools/common/child_process.h"

namespace oncelog::torture {
Result<Child> Child::start(const std::function<int(int bell)>& live) {
  ONCELOG_TRY_ASSIGN(const tools::PipedChild child,
                     tools::start_piped_child(tools::ChildLifetime::kDiesWithParent, live));
  return Child(child.pid, child.read_end);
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
  const int status = tools::wait_for_child(child_);
  child_ = -1;
  return status;
}

}  // namespace oncelog::torture
