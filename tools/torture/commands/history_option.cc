// Writes the file of --history.
#include "tools/torture/commands/history_option.h"

#include <cerrno>
#include <fstream>

#include "storage/io/os_error.h"

namespace oncelog::tools {

Status export_history(const std::string& path, const std::function<void(std::ostream&)>& write) {
  if (path.empty()) return {};
  std::ofstream out(path);
  if (!out) return os_error(errno, "cannot create the history file", path);
  write(out);
  if (!out.flush()) return os_error(errno, "cannot write the history", path);
  return {};
}

}  // namespace oncelog::tools
