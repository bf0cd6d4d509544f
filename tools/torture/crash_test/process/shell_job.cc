// A job is a session of its own. Processes that leave it are adopted when their parents end.
#include "tools/torture/crash_test/process/shell_job.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <thread>

#include "storage/io/os_error.h"
#include "tools/common/child_process.h"
#include "tools/common/interrupt.h"

namespace oncelog::crash_test {
namespace {

/// Fails unless `pid` is a child of this process. Does not reap it, so its id cannot be reused.
bool peek_at_child(pid_t pid, siginfo_t& info) {
  return ::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOHANG | WNOWAIT) == 0;
}

std::set<pid_t> children_except(const std::set<pid_t>& known) {
  std::set<pid_t> children;
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc", error), end; !error && it != end;
       it.increment(error)) {
    const auto pid = static_cast<pid_t>(std::strtol(it->path().filename().c_str(), nullptr, 10));
    siginfo_t info{};
    if (pid > 0 && !known.contains(pid) && peek_at_child(pid, info)) children.insert(pid);
  }
  return children;
}

}  // namespace

Result<OutputFile> OutputFile::make(std::string_view content) {
  OutputFile out;
  out.file_ = UniqueFd(::memfd_create("oncelog-output", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  const int file = out.descriptor();
  if (file < 0 || ::pwrite(file, content.data(), content.size(), 0) != std::ssize(content) ||
      ::fcntl(file, F_SETFL, O_APPEND) != 0 || ::fcntl(file, F_ADD_SEALS, F_SEAL_SHRINK) != 0)
    return os_error(errno, "cannot create a file in memory", {});
  return out;
}

std::size_t OutputFile::size() const {
  struct stat file {};
  return ::fstat(descriptor(), &file) == 0 ? static_cast<std::size_t>(file.st_size) : 0;
}

std::string OutputFile::tail(std::size_t bytes_max) const {
  const std::size_t end = size();
  return read(end - std::min(end, bytes_max));
}

std::string OutputFile::read(std::size_t begin) const {
  std::string bytes(size() - begin, '\0');
  const ssize_t got = ::pread(descriptor(), bytes.data(), bytes.size(), static_cast<off_t>(begin));
  bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return bytes;
}

Deadline deadline_after(double seconds) {
  using Clock = std::chrono::steady_clock;
  return
      [end = Clock::now() + std::chrono::duration<double>(seconds)] { return Clock::now() >= end; };
}

Deadline deadline_after_first_line(double seconds, const OutputFile& out) {
  constexpr double kStartSeconds = 30;
  return [seconds, &out, expired = deadline_after(kStartSeconds + seconds),
          searched = std::size_t{0}, has_line = false]() mutable {
    if (!has_line && out.size() > searched) {
      const std::string printed = out.read(searched);
      searched += printed.size();
      has_line = printed.contains('\n');
      if (has_line) expired = deadline_after(seconds);
    }
    return expired();
  };
}

ShellJob::ShellJob(const OutputFile& out, const OutputFile& errors)
    : out_(out), errors_(errors), other_children_(children_except({})) {}

Result<std::unique_ptr<ShellJob>> ShellJob::start(const ShellCommand& command,
                                                  const OutputFile& out, const OutputFile& errors) {
  ONCELOG_TRY_ASSIGN(const OutputFile in, OutputFile::make(command.input));
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  auto job = std::make_unique<ShellJob>(out, errors);
  const auto execute = [&] {
    ::setsid();
    std::signal(SIGPIPE, SIG_DFL);
    ::dup2(in.descriptor(), STDIN_FILENO);
    ::dup2(out.descriptor(), STDOUT_FILENO);
    ::dup2(errors.descriptor(), STDERR_FILENO);
    if (command.before_exec && !command.before_exec()) return 1;
    if (::chdir(command.directory.c_str()) == 0)
      ::execl("/bin/sh", "sh", "-c", command.text.c_str(), static_cast<char*>(nullptr));
    return tools::kExecFailedExitCode;
  };
  ONCELOG_TRY_ASSIGN(job->shell_,
                     tools::start_child(tools::ChildLifetime::kDiesWithParent, execute));
  return job;
}

ShellJob::~ShellJob() {
  if (shell_ < 0) return;
  while (true) {
    const std::set<pid_t> left = children_except(other_children_);
    if (left.empty()) return;
    for (const pid_t child : left) {
      // Stopped first, so that no member of the group reacts to the end of another.
      ::kill(-child, SIGSTOP);
      ::kill(-child, SIGKILL);
      ::kill(child, SIGKILL);
    }
    for (const pid_t child : left)
      tools::wait_for_child(child);
  }
}

bool ShellJob::must_end(const Deadline& deadline) const {
  return deadline() || tools::stop_wanted() ||
         std::max(out_.size(), errors_.size()) >= OutputFile::kBytesMax;
}

std::optional<int> ShellJob::wait(const Deadline& deadline) const {
  while (true) {
    siginfo_t info{};
    if (peek_at_child(shell_, info) && info.si_pid != 0)
      return info.si_status + (info.si_code == CLD_EXITED ? 0 : 128);
    if (must_end(deadline)) return std::nullopt;
    std::this_thread::sleep_for(std::chrono::microseconds(500));
  }
}

}  // namespace oncelog::crash_test
