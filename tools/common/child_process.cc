// fork, exec and waitpid.
#include "tools/common/child_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

namespace oncelog::tools {
namespace {

Error child_start_error(int number, const char* message) {
  Error error = make_error(ErrorCode::kIo, message);
  error.sys_errno = number;
  return error;
}

}  // namespace

Result<pid_t> start_child(ChildLifetime lifetime, const std::function<int()>& body) {
  const pid_t parent = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return child_start_error(errno, "cannot start a process");
  if (child > 0) return child;
  if (lifetime == ChildLifetime::kDiesWithParent) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(1);  // the parent died before the prctl call
  }
  ::_exit(body());
}

Result<PipedChild> start_piped_child(ChildLifetime lifetime,
                                     const std::function<int(int write_end)>& body) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return child_start_error(errno, "cannot create a pipe");
  const Result<pid_t> child = start_child(lifetime, [&] {
    ::close(ends[0]);
    return body(ends[1]);
  });
  ::close(ends[1]);
  if (child.ok()) return PipedChild{*child, ends[0]};
  ::close(ends[0]);
  return child.error();
}

int wait_for_child(pid_t child) {
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

int exec_own_command(const char* command, const char* argument, int descriptor, int inherited_as) {
  if (descriptor == inherited_as) {
    ::fcntl(descriptor, F_SETFD, 0);  // dup2 would leave close-on-exec set
  } else {
    ::dup2(descriptor, inherited_as);
  }
  ::execl("/proc/self/exe", "oncelog", command, argument, static_cast<char*>(nullptr));
  return kExecFailedExitCode;
}

}  // namespace oncelog::tools
