// Writes the file of --history, and checks that of --html.
#include "tools/torture/commands/history_option.h"

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "storage/io/os_error.h"

namespace oncelog::tools {

Status check_report_path(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_status file = std::filesystem::symlink_status(path, error);
  // Opening a pipe would block, or end its reader.
  if (path.empty() || std::filesystem::is_fifo(path, error)) return {};
  if (!std::ofstream(path, std::ios::app)) return os_error(errno, "cannot write the report", path);
  if (!std::filesystem::exists(file)) std::filesystem::remove(path, error);
  return {};
}

Status export_history(const std::string& path, const std::function<void(std::ostream&)>& write) {
  if (path.empty()) return {};
  std::ofstream out(path);
  if (!out) return os_error(errno, "cannot create the history file", path);
  write(out);
  if (!out.flush()) return os_error(errno, "cannot write the history", path);
  return {};
}

}  // namespace oncelog::tools
