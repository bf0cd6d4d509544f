// A place for mounts that nobody else sees and that nothing survives.
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "oncelog/result.h"

namespace oncelog::tools {

/// A directory named after this process in the directory for temporary files; removed with this
/// object. Those of processes that were killed are removed when one is made.
class ScratchDirectory {
 public:
  static Result<ScratchDirectory> make();
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;
  ScratchDirectory(ScratchDirectory&& other) noexcept : path_(std::move(other.path_)) {
    other.path_.clear();
  }
  ScratchDirectory& operator=(ScratchDirectory&&) = delete;
  ~ScratchDirectory();
  const std::string& path() const { return path_; }

 private:
  explicit ScratchDirectory(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

/// Gives this process and its later children a mount namespace of their own, with a file system in
/// memory at `directory`. The kernel unmounts all of it when the last of them is gone, however it
/// ended. REQUIRES: this process has one thread.
Status enter_private_mounts(const std::string& directory);

/// Why `enter_private_mounts` would fail, or nothing; tried in a child process.
std::optional<std::string> why_no_private_mounts();

/// Makes a directory, which must not exist, below such a place.
Result<std::string> make_directory(const std::string& parent, const std::string& name);

}  // namespace oncelog::tools
