// Records the file operations of a shell command, its threads and its descendants.
//
// THREADS  the process has one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "tools/torture/crash_test/recorder/call.h"
#include "tools/torture/crash_test/trace/sibling_directories.h"
#include "tools/torture/crash_test/trace/trace.h"

namespace oncelog::crash_test {

struct RecordOptions {
  std::string command;
  std::string directory;  ///< a canonical path; only its files are recorded
  double seconds = 0;     ///< as for `deadline_after_first_line`
  std::size_t bytes_max = 0;
  std::optional<Fault> fault = {};
  std::optional<SlowSyncOptions> slow_syncs = {};
  /// If set, these lines precede every crash point, and the command's own output is not recorded.
  std::optional<std::string_view> earlier_lines = {};
  /// If set, the recording continues this trace from `kill_point`. REQUIRES: `earlier_lines` is
  /// set.
  const Trace* killed = nullptr;
  std::size_t kill_point = 0;
  std::function<void(std::size_t operations, std::size_t bytes)> progress = {};
  /// Shared by the recordings of a run.
  std::shared_ptr<SiblingDirectories> siblings = std::make_shared<SiblingDirectories>();
};

struct Recording {
  Trace trace;
  std::optional<int> exit_code;  ///< nothing if the command was killed at its time limit
  std::string errors;            ///< the end of its standard error
  Observations seen;
  std::size_t syncs = 0;
};

/// Fails if ptrace is not permitted, the recording exceeds `bytes_max`, or the directory is changed
/// by an operation that the recorder does not support or see.
Result<Recording> record(const RecordOptions& options);

}  // namespace oncelog::crash_test
