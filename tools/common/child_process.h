// Starts and waits for child processes. Only this file's implementation calls fork.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <functional>

#include "oncelog/result.h"

namespace oncelog::tools {

enum class ChildLifetime : std::uint8_t {
  kIndependent,
  kDiesWithParent,  ///< receives SIGKILL when the thread that started it ends
};

/// Runs `body` in a forked process, which exits with its result and runs no exit handlers. If the
/// caller has other threads, `body` may make only async-signal-safe calls.
Result<pid_t> start_child(ChildLifetime lifetime, const std::function<int()>& body);

struct PipedChild {
  pid_t pid = -1;
  int read_end = -1;  ///< the caller closes it
};

/// Like `start_child`, with a pipe from the child to the caller. Both ends close on exec.
Result<PipedChild> start_piped_child(ChildLifetime lifetime,
                                     const std::function<int(int write_end)>& body);

/// Waits until `child` has ended, even across signals, and returns its waitpid status.
int wait_for_child(pid_t child);

/// The exit code of a child that could not execute its program, as in a shell.
inline constexpr int kExecFailedExitCode = 127;

/// Replaces a child with `oncelog COMMAND ARGUMENT`, which inherits `descriptor` as number
/// `inherited_as`. Returns kExecFailedExitCode if that fails. Async-signal-safe.
int exec_own_command(const char* command, const char* argument, int descriptor, int inherited_as);

}  // namespace oncelog::tools
