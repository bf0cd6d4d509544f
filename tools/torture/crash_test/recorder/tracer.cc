// The ptrace event loop.
#include "tools/torture/crash_test/recorder/tracer.h"

#include <sys/ptrace.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "storage/io/os_error.h"
#include "tools/torture/crash_test/recorder/held_threads.h"

namespace oncelog::crash_test {
namespace {

constexpr int kCallExitSignal = SIGTRAP | 0x80;

void resume(pid_t thread, __ptrace_request request = PTRACE_CONT, int signal = 0) {
  ::ptrace(request, thread, nullptr, static_cast<std::uintptr_t>(signal));
}

/// Has PTRACE_SYSCALL_INFO_NONE if the thread was killed.
__ptrace_syscall_info call_info(pid_t thread) {
  __ptrace_syscall_info info{};
  ::ptrace(PTRACE_GET_SYSCALL_INFO, thread, sizeof info, &info);
  return info;
}

std::optional<pid_t> event_thread(pid_t thread) {
  std::uintptr_t message = 0;
  if (::ptrace(PTRACE_GETEVENTMSG, thread, nullptr, &message) != 0) return std::nullopt;
  return static_cast<pid_t>(message);
}

/// Blocks SIGCHLD, so that none is missed between polling for a child and waiting for one.
class ChildSignal {
 public:
  ChildSignal() {
    ::sigemptyset(&child_);
    ::sigaddset(&child_, SIGCHLD);
    ::pthread_sigmask(SIG_BLOCK, &child_, &before_);
  }
  ChildSignal(const ChildSignal&) = delete;
  ChildSignal& operator=(const ChildSignal&) = delete;
  ~ChildSignal() { ::pthread_sigmask(SIG_SETMASK, &before_, nullptr); }

  void wait_briefly() const {
    constexpr timespec kTimeout{0, 10'000'000};
    ::sigtimedwait(&child_, nullptr, &kTimeout);
  }

 private:
  sigset_t child_{};
  sigset_t before_{};
};

class Tracer {
 public:
  Tracer(const ShellJob& job, const TraceHandlers& handlers) : job_(job), handlers_(handlers) {}

  Result<std::optional<int>> run(const Deadline& deadline) {
    ONCELOG_TRY(attach());
    const Status status = follow(deadline);
    const std::map<pid_t, CallPlan> interrupted = threads_;
    kill_threads();
    ONCELOG_TRY(status);
    for (const auto& [thread, plan] : interrupted) {
      if (plan.finish) ONCELOG_TRY(plan.finish(std::nullopt));
    }
    return exit_code_;
  }

 private:
  Status attach() {
    constexpr std::uintptr_t kOptions =
        PTRACE_O_TRACESECCOMP | PTRACE_O_TRACESYSGOOD | PTRACE_O_TRACECLONE | PTRACE_O_TRACEFORK |
        PTRACE_O_TRACEVFORK | PTRACE_O_TRACEEXEC | PTRACE_O_EXITKILL;
    const pid_t shell = job_.shell();
    siginfo_t stop{};
    if (::waitid(P_PID, static_cast<id_t>(shell), &stop, WSTOPPED | WEXITED | WNOWAIT) != 0 ||
        ::ptrace(PTRACE_SEIZE, shell, nullptr, kOptions) != 0)
      return os_error(errno, "cannot record system calls with ptrace; see --fs and --crash", {});
    threads_[shell] = {};
    ::kill(shell, SIGCONT);
    return {};
  }

  Status follow(const Deadline& deadline) {
    const ChildSignal signal;
    while (exclusive_ || (!exit_code_ && !job_.must_end(deadline))) {
      if (held_.is_due()) release_held_threads();
      if (!exclusive_ && !waiting_.empty()) {
        const pid_t thread = waiting_.front();
        waiting_.pop_front();
        ONCELOG_TRY(begin_call(thread));
        continue;
      }
      int status = 0;
      const pid_t thread = ::waitpid(-1, &status, __WALL | WNOHANG);
      if (thread < 0) return os_error(errno, "cannot wait for the workload", {});
      if (thread == 0) {
        signal.wait_briefly();
      } else {
        held_.note_progress();
        ONCELOG_TRY(WIFSTOPPED(status) ? handle_stop(thread, status) : handle_exit(thread, status));
      }
    }
    return {};
  }

  void release_held_threads() {
    std::vector<pid_t> all;
    all.reserve(threads_.size());
    for (const auto& [thread, plan] : threads_)
      all.push_back(thread);
    for (const pid_t thread : held_.release(all))
      waiting_.push_back(thread);
  }

  Status handle_exit(pid_t thread, int status) {
    if (thread == job_.shell())
      exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return remove_thread(thread);
  }

  Status remove_thread(pid_t thread) {
    Status finished = finish_call(thread, std::nullopt);
    threads_.erase(thread);
    std::erase(waiting_, thread);
    held_.remove(thread);
    handlers_.thread_ended(thread);
    return finished;
  }

  Status handle_stop(pid_t thread, int status) {
    const int event = status >> 16;
    const int signal = WSTOPSIG(status);
    if (event == PTRACE_EVENT_EXEC) {
      // The executing thread takes the id of the main thread, which ended without a report.
      const pid_t former = event_thread(thread).value_or(thread);
      if (former != thread) threads_.erase(former);
      ONCELOG_TRY(remove_thread(thread));
    }
    threads_.try_emplace(thread);
    if (event == PTRACE_EVENT_SECCOMP) {
      waiting_.push_back(thread);
    } else if (event == PTRACE_EVENT_STOP && signal != SIGTRAP) {
      resume(thread, PTRACE_LISTEN);  // stopped by job control
    } else if (signal == kCallExitSignal) {
      const __ptrace_syscall_info info = call_info(thread);
      const bool has_result = info.op == PTRACE_SYSCALL_INFO_EXIT;
      ONCELOG_TRY(finish_call(thread, has_result ? CallResult(info.exit.rval) : std::nullopt));
      resume(thread);
    } else {
      resume(thread, PTRACE_CONT, event == 0 ? signal : 0);
    }
    return {};
  }

  Status begin_call(pid_t thread) {
    const __ptrace_syscall_info info = call_info(thread);
    if (info.op != PTRACE_SYSCALL_INFO_SECCOMP) return {};
    const SystemCall* const call = filtered_call(info.seccomp.ret_data);
    if (call == nullptr) {
      return make_error(ErrorCode::kUnsupported,
                        "cannot record a program of another architecture; use --fs ext4");
    }
    Invocation invocation{*call, {}};
    std::ranges::copy(info.seccomp.args, invocation.arguments.begin());
    const Tracee tracee(thread);
    const auto& after_hold = threads_[thread].after_hold;
    ONCELOG_TRY_ASSIGN(CallPlan plan,
                       after_hold ? after_hold() : handlers_.call(tracee, invocation));
    if (plan.fixed_result) tracee.skip_call(*plan.fixed_result);
    if (plan.finish && plan.is_exclusive) exclusive_ = thread;
    if (plan.after_hold) {
      held_.add(thread);
    } else {
      resume(thread, plan.finish ? PTRACE_SYSCALL : PTRACE_CONT);
    }
    threads_[thread] = std::move(plan);
    return {};
  }

  Status finish_call(pid_t thread, CallResult result) {
    if (exclusive_ == thread) exclusive_.reset();
    const CallPlan plan = std::exchange(threads_[thread], {});
    return plan.finish ? plan.finish(result) : Status();
  }

  /// A process that has not reported yet is left to `~ShellJob`.
  void kill_threads() {
    for (const auto& [thread, plan] : threads_)
      ::kill(thread, SIGKILL);
    while (!threads_.empty()) {
      int status = 0;
      const pid_t thread = ::waitpid(-1, &status, __WALL);
      if (thread < 0 && errno != EINTR) return;
      if (thread < 0) continue;
      if (WIFSTOPPED(status)) {
        threads_.try_emplace(thread);
        ::kill(thread, SIGKILL);
      } else {
        threads_.erase(thread);
      }
    }
  }

  const ShellJob& job_;
  const TraceHandlers& handlers_;
  std::map<pid_t, CallPlan> threads_;  // with the call that each is in
  std::deque<pid_t> waiting_;          // stopped at the entry of a call
  HeldThreads held_;
  std::optional<pid_t> exclusive_;
  std::optional<int> exit_code_;
};

}  // namespace

bool become_tracee() {
  ::raise(SIGSTOP);
  errno = install_filter();
  if (errno == 0) return true;
  std::perror("cannot install the recorder's seccomp filter");
  return false;
}

Result<std::optional<int>> trace_job(const ShellJob& job, const Deadline& deadline,
                                     const TraceHandlers& handlers) {
  return Tracer(job, handlers).run(deadline);
}

}  // namespace oncelog::crash_test
