// Runs a user's shell command, and ends every process that it started.
//
// THREADS  the process has one thread, and starts no other child while a job exists.
#pragma once

#include <sys/types.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"

namespace oncelog::torture {

/// An append-only file in memory. Unlike a pipe, its size is the output so far at any moment.
class OutputFile {
 public:
  static constexpr std::size_t kBytesMax = 256 << 20;

  static Result<OutputFile> make(std::string_view content = {});
  int descriptor() const { return file_.get(); }
  std::size_t size() const;
  /// The last `bytes_max` bytes.
  std::string read(std::size_t bytes_max = SIZE_MAX) const;

 private:
  UniqueFd file_;
};

class ShellJob {
 public:
  /// `out` and `errors` may be the same file, and must outlive the job.
  static Result<std::unique_ptr<ShellJob>> start(const std::string& command,
                                                 const std::string& directory,
                                                 std::string_view input, const OutputFile& out,
                                                 const OutputFile& errors);
  ShellJob(const OutputFile& out, const OutputFile& errors);
  ShellJob(const ShellJob&) = delete;
  ShellJob& operator=(const ShellJob&) = delete;
  /// Kills the command and its descendants, including daemons, and waits for them.
  ~ShellJob();

  /// Returns the exit code, which is 128 + N after signal N. Returns nothing after `seconds`, at an
  /// interrupt, or once the command has printed `OutputFile::kBytesMax`.
  std::optional<int> wait(double seconds) const;

 private:
  const OutputFile& out_;
  const OutputFile& errors_;
  const std::set<pid_t> other_children_;
  pid_t shell_ = -1;
};

}  // namespace oncelog::torture
