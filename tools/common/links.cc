// Follows a chain of links one step at a time.
#include "tools/common/links.h"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "oncelog/partition_directory.h"

#include "storage/io/path_guard.h"

namespace oncelog::tools {
namespace {

bool holds_checkpoints(const std::filesystem::path& directory) {
  std::error_code ignored;
  for (const char* name : {"meta.properties", "recovery-point-offset-checkpoint",
                           "replication-offset-checkpoint", "log-start-offset-checkpoint"}) {
    if (std::filesystem::exists(directory / name, ignored)) return true;
  }
  return false;
}

std::filesystem::path without_trailing_dots(std::filesystem::path path) {
  while (path.has_relative_path() && (!path.has_filename() || path.filename() == "."))
    path = path.parent_path();
  return path;
}

/// A path without its links no longer shows whose they were, so root has to check them here.
bool may_replace_links(const std::string& path, const std::filesystem::path& resolved) {
  const PathGuard guard;
  if (!guard.is_active()) return true;
  const Result<UniqueFd> opened = guard.open(path, O_PATH | O_DIRECTORY);
  struct stat reached {};
  struct stat named {};
  return opened.ok() && ::fstat(opened->get(), &reached) == 0 &&
         ::stat(resolved.c_str(), &named) == 0 && reached.st_dev == named.st_dev &&
         reached.st_ino == named.st_ino;
}

}  // namespace

std::string resolve_directory_links(const std::string& path) {
  namespace fs = std::filesystem;
  constexpr int kLinksMax = 40;
  std::error_code error;
  if (!fs::is_directory(path, error)) return path;
  const fs::path given = fs::absolute(path, error);
  fs::path step = given;
  fs::path named;  // the best step so far that is named like a partition
  for (int links = 0; links <= kLinksMax; ++links) {
    step = without_trailing_dots(step);
    step = step.filename() == ".." ? fs::canonical(step, error)
                                   : fs::canonical(step.parent_path(), error) / step.filename();
    if (error) return path;
    if (parse_partition_name(step.filename().string())) {
      const bool in_data_dir = holds_checkpoints(step.parent_path());
      if (in_data_dir || named.empty()) named = step;
      if (in_data_dir) break;
    }
    const fs::path target = fs::read_symlink(step, error);
    if (error) break;
    step = step.parent_path() / target;
  }
  const fs::path& resolved = named.empty() ? step : named;
  if (resolved == without_trailing_dots(given.lexically_normal())) return path;
  return may_replace_links(path, resolved) ? resolved.string() : path;
}

Status check_links_into(const std::string& directory) {
  const Status reached = PathGuard().locate(directory + "/.", "cannot use the directory").status();
  if (reached.ok() || reached.error().sys_errno != EACCES) return {};
  return Error(reached.error()).at(directory);
}

Status require_outside_data_dir(const std::string& destination, const std::string& source) {
  namespace fs = std::filesystem;
  if (!holds_checkpoints(source)) return {};
  std::error_code ignored;
  for (fs::path path : {fs::path(destination), fs::weakly_canonical(destination, ignored)}) {
    while (path.has_relative_path()) {
      path = path.parent_path();
      if (!fs::equivalent(path, source, ignored)) continue;
      return make_error(ErrorCode::kInvalidArgument,
                        "the destination must be outside the source data directory " + source)
          .at(destination);
    }
  }
  return {};
}

}  // namespace oncelog::tools
