// Runs a user's shell command, and ends every process that it started.
//
// THREADS  the process has one thread, and starts no other child while a job exists.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::crash_test {

/// An append-only file in memory. Unlike a pipe, its size is the output so far at any moment.
class OutputFile {
 public:
  static constexpr std::size_t kBytesMax = 256 << 20;
  static constexpr std::size_t kShownBytes = 4096;  ///< in a report

  static Result<OutputFile> make(std::string_view content = {});
  int descriptor() const { return file_.get(); }
  std::size_t size() const;
  /// REQUIRES: `begin <= size()`
  std::string read(std::size_t begin = 0) const;
  std::string tail(std::size_t bytes_max) const;

 private:
  UniqueFd file_;
};

struct ShellCommand {
  std::string text;
  std::string directory;
  std::string_view input = {};
  /// Runs in the new process. If it returns false, the process exits with 1.
  std::function<bool()> before_exec = {};
};

/// Decides when a job that is still running has run long enough.
using Deadline = std::function<bool()>;

Deadline deadline_after(double seconds);
/// Expires `seconds` after the first line in `out`. A job has 30 s more to print that line.
Deadline deadline_after_first_line(double seconds, const OutputFile& out);

class ShellJob {
 public:
  /// `out` and `errors` may be the same file, and must outlive the job.
  static Result<std::unique_ptr<ShellJob>> start(const ShellCommand& command, const OutputFile& out,
                                                 const OutputFile& errors);
  ShellJob(const OutputFile& out, const OutputFile& errors);
  ShellJob(const ShellJob&) = delete;
  ShellJob& operator=(const ShellJob&) = delete;
  /// Kills the command and its descendants, including daemons, and waits for them.
  ~ShellJob();

  pid_t shell() const { return shell_; }
  /// True after the deadline, at an interrupt, or once the job has printed `OutputFile::kBytesMax`.
  bool must_end(const Deadline& deadline) const;
  /// Returns the exit code, which is 128 + N after signal N, or nothing if the job must end first.
  std::optional<int> wait(const Deadline& deadline) const;

 private:
  const OutputFile& out_;
  const OutputFile& errors_;
  const std::set<pid_t> other_children_;
  pid_t shell_ = -1;
};

}  // namespace oncelog::crash_test
