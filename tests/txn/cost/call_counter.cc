// A seccomp filter reports each counted call to the tracing parent, and SIGUSR1 begins a count.
#include "tests/txn/cost/call_counter.h"

#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdint>
#include <cstdio>

#include <linux/filter.h>
#include <linux/seccomp.h>

#include "tests/storage/io/sandbox.h"

namespace oncelog::testing {
namespace {

/// Without `read` and `write`, which also wake threads, and so depend on timing.
std::vector<std::uint32_t> counted_calls() {
  std::vector<std::uint32_t> calls = {
      SYS_openat,     SYS_close,      SYS_fcntl,   SYS_newfstatat, SYS_fstat,   SYS_statx,
      SYS_readlinkat, SYS_getdents64, SYS_pread64, SYS_pwrite64,   SYS_pwritev, SYS_pwritev2,
      SYS_fsync,      SYS_fdatasync,  SYS_syncfs,  SYS_ftruncate,  SYS_mkdirat, SYS_unlinkat,
      SYS_renameat,   SYS_linkat,     SYS_geteuid, SYS_flock};
#ifdef SYS_readlink
  calls.insert(calls.end(), {SYS_readlink, SYS_rename, SYS_stat, SYS_lstat});
#endif
  return calls;
}

bool report_calls_to_tracer(const std::vector<std::uint32_t>& calls) {
  std::vector<sock_filter> code = {{BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)}};
  for (const std::uint32_t call : calls) {
    code.push_back({BPF_JMP | BPF_JEQ | BPF_K, 0, 1, call});
    code.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_TRACE});
  }
  code.push_back({BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW});
  const sock_fprog program{static_cast<std::uint16_t>(code.size()), code.data()};
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
         ::syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &program) == 0;
}

/// Returns the child's status.
int trace_until_exit(pid_t child, std::vector<std::size_t>& counts) {
  constexpr long kOptions = PTRACE_O_TRACECLONE | PTRACE_O_TRACESECCOMP | PTRACE_O_EXITKILL;
  for (int status = 0;;) {
    const pid_t thread = ::waitpid(-1, &status, __WALL);
    if (thread < 0 || (thread == child && !WIFSTOPPED(status))) return status;
    if (!WIFSTOPPED(status)) continue;
    const int signal = WSTOPSIG(status);
    if (signal == SIGSTOP) ::ptrace(PTRACE_SETOPTIONS, thread, nullptr, kOptions);
    if (signal == SIGUSR1) counts.push_back(0);
    if (status >> 16 == PTRACE_EVENT_SECCOMP && !counts.empty()) ++counts.back();
    const bool is_ours = signal == SIGSTOP || signal == SIGUSR1 || signal == SIGTRAP;
    ::ptrace(PTRACE_CONT, thread, nullptr, static_cast<long>(is_ours ? 0 : signal));
  }
}

/// The child stops at the entry and at the exit of each call.
int step_until_exit(pid_t child, std::vector<std::size_t>& counts) {
  bool is_entry = false;
  for (int status = 0;;) {
    if (::waitpid(child, &status, 0) < 0 || !WIFSTOPPED(status)) return status;
    const int signal = WSTOPSIG(status);
    if (signal == SIGUSR1) counts.push_back(0);
    if (signal == SIGTRAP) is_entry = !is_entry;
    if (signal == SIGTRAP && is_entry) ++counts.back();
    const bool is_ours = signal == SIGSTOP || signal == SIGUSR1 || signal == SIGTRAP;
    ::ptrace(counts.empty() ? PTRACE_CONT : PTRACE_SYSCALL, child, nullptr,
             static_cast<long>(is_ours ? 0 : signal));
  }
}

std::optional<std::vector<std::size_t>> count_in_child(const std::function<bool()>& body,
                                                       decltype(&trace_until_exit) trace) {
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child == 0) {
    if (::ptrace(PTRACE_TRACEME, 0, nullptr, nullptr) != 0) ::_exit(kSandboxSkipped);
    ::raise(SIGSTOP);
    ::_exit(body() ? 0 : 1);
  }
  std::vector<std::size_t> counts;
  const int status = trace(child, counts);
  if (WIFEXITED(status) && WEXITSTATUS(status) == kSandboxSkipped) return std::nullopt;
  if (status != 0) counts.clear();
  return counts;
}

}  // namespace

std::optional<std::vector<std::size_t>> count_file_calls(const std::function<bool()>& body) {
  return count_in_child(body, trace_until_exit);
}

std::optional<std::vector<std::size_t>> count_all_calls(const std::function<bool()>& body) {
  return count_in_child(body, step_until_exit);
}

void next_count() {
  ::raise(SIGUSR1);
}

void begin_count() {
  static const bool is_reporting = report_calls_to_tracer(counted_calls());
  if (!is_reporting) ::_exit(kSandboxSkipped);
  ::raise(SIGUSR1);
}

void begin_flush_count() {
  // The library calls pwritev2 only with RWF_DSYNC.
  if (!report_calls_to_tracer({SYS_fsync, SYS_fdatasync, SYS_syncfs, SYS_pwritev2}))
    ::_exit(kSandboxSkipped);
  ::raise(SIGUSR1);
}

}  // namespace oncelog::testing
