// Writes the file of --history, and checks that of --html.
#include "tools/torture/commands/history_option.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "storage/io/os_error.h"
#include "storage/io/path_guard.h"

namespace oncelog::tools {
namespace {

constexpr mode_t kOutputMode = 0666;

}  // namespace

Status check_report_path(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_status file = std::filesystem::symlink_status(path, error);
  // Opening a pipe would block, or end its reader.
  if (path.empty() || std::filesystem::is_fifo(path, error)) return {};
  ONCELOG_TRY(
      PathGuard().open(path, O_WRONLY | O_CREAT, kOutputMode, "cannot write the report").status());
  if (!std::filesystem::exists(file)) std::filesystem::remove(path, error);
  return {};
}

Status export_history(const std::string& path, const std::function<void(std::ostream&)>& write) {
  if (path.empty()) return {};
  constexpr const char* kCannotCreate = "cannot create the history file";
  // A stream needs a path, so root names the file that it has checked by its descriptor.
  UniqueFd checked;
  if (const PathGuard guard; guard.is_active()) {
    ONCELOG_TRY_ASSIGN(checked, guard.open(path, O_WRONLY | O_CREAT, kOutputMode, kCannotCreate));
  }
  std::ofstream out(checked.valid() ? "/proc/self/fd/" + std::to_string(checked.get()) : path);
  if (!out) return os_error(errno, kCannotCreate, path);
  write(out);
  if (!out.flush()) return os_error(errno, "cannot write the history", path);
  return {};
}

}  // namespace oncelog::tools
