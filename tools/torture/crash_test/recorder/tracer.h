// Runs a shell job under ptrace, and passes the calls that its filter intercepts to a handler.
//
// It traces only that job's threads and descendants. An exclusive call runs alone: other threads
// wait at their next intercepted call, so the handler sees the effects in their true order.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "oncelog/result.h"

#include "tools/torture/crash_test/process/shell_job.h"
#include "tools/torture/crash_test/recorder/system_calls.h"
#include "tools/torture/crash_test/recorder/tracee.h"

namespace oncelog::crash_test {

/// What a call returned: -errno for an error. Nothing if its thread was killed, in which case the
/// call may have had any part of its effect.
using CallResult = std::optional<std::int64_t>;

/// How a call continues. By default it runs unobserved.
struct CallPlan {
  std::function<Status(CallResult)> finish = {};
  bool is_exclusive = true;                       ///< with `finish`; such a call must not block
  std::optional<std::int64_t> fixed_result = {};  ///< if set, the call does not run
  /// If set, the thread is first held as `HeldThreads` describes, and this then plans the call.
  std::function<Result<CallPlan>()> after_hold = {};
};

struct TraceHandlers {
  std::function<Result<CallPlan>(const Tracee&, const Invocation&)> call;
  /// A thread ended, or executed another program.
  std::function<void(pid_t)> thread_ended;
};

/// For `ShellCommand::before_exec`: waits for the tracer, and installs the filter.
bool become_tracee();

/// Returns as `ShellJob::wait` does, after killing the job's threads. No exclusive call is cut
/// short by that. Fails with the first error of a handler, or if ptrace is not permitted.
Result<std::optional<int>> trace_job(const ShellJob& job, const Deadline& deadline,
                                     const TraceHandlers& handlers);

}  // namespace oncelog::crash_test
