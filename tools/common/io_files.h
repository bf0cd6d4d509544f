// Files of the tools themselves: scripts read as text, programs beside ours, temporary
// directories.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "oncelog/result.h"

namespace oncelog::tools {

/// The whole file, up to 256 MiB; "-" is standard input. Root follows links as a PathGuard does.
Result<std::string> read_text_file(const std::string& path);

/// The path of a helper program: in the directory of this program, as in a build tree, or else in
/// ../libexec/oncelog, where it is installed. It need not exist.
std::string program_beside(std::string_view name);

/// A directory that is removed with this object, or on Ctrl-C if its prefix starts with "oncelog-".
class TemporaryDirectory {
 public:
  /// Under $TMPDIR (/tmp).
  static Result<TemporaryDirectory> make(const std::string& prefix);
  static Result<TemporaryDirectory> make_in(const std::string& parent, const std::string& prefix);
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  TemporaryDirectory(TemporaryDirectory&& other) noexcept : path_(std::exchange(other.path_, {})) {}
  TemporaryDirectory& operator=(TemporaryDirectory&&) = delete;
  ~TemporaryDirectory();
  const std::string& path() const { return path_; }
  /// Cancels the removal.
  void keep();

 private:
  explicit TemporaryDirectory(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

}  // namespace oncelog::tools
