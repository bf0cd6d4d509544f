// Reads the call stacks of stopped threads.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "tools/torture/crash_test/recorder/tracee.h"
#include "tools/torture/crash_test/trace/stack.h"

struct Dwfl;

namespace oncelog::crash_test {

class Unwinder {
 public:
  /// Ends at the first frame that is in no file, such as the code of a JIT compiler.
  Stack unwind(const Tracee& tracee);
  /// Call it when a thread ends or executes another program.
  void forget(pid_t thread);

 private:
  struct Process {
    std::shared_ptr<Dwfl> modules;
    std::set<std::uint64_t> regions_without_module;
  };

  std::map<pid_t, pid_t> process_of_thread_;
  std::map<pid_t, Process> processes_;
};

}  // namespace oncelog::crash_test
