// Runs several checks at once, each in its own directory.
//
// Each check is started by a forked worker, which adopts and ends only that check's processes.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/crash_test/session.h"
#include "tools/torture/crash_test/trace/file_tree.h"

namespace oncelog::crash_test {

/// By the digest of a state's files and lines.
using Verdicts = std::map<std::uint64_t, Verdict>;

class CheckPool {
 public:
  /// A check that cannot be run adds no verdict, so that the caller repeats it and gets the error.
  CheckPool(const Session& session, Verdicts& verdicts);
  CheckPool(const CheckPool&) = delete;
  CheckPool& operator=(const CheckPool&) = delete;
  /// Waits for the running checks.
  ~CheckPool();

  /// Starts a check unless that state has one, and returns when another can be started.
  Status start(const FileTree& tree, std::string_view lines, std::uint64_t key);
  bool has_failure() const { return has_failure_; }

 private:
  struct Worker {
    pid_t process = 0;  ///< 0 while idle
    std::uint64_t key = 0;
    OutputFile verdict = {};
  };

  void wait_for_idle_workers(std::ptrdiff_t count);
  void collect(Worker& worker);

  const Session& session_;
  Verdicts& verdicts_;
  std::vector<Worker> workers_;
  bool has_failure_ = false;
};

}  // namespace oncelog::crash_test
