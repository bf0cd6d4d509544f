// Looks for guard directories.
#include "tools/torture/kafka/journal_guard.h"

#include <algorithm>

#include "storage/journal/journal_format.h"

namespace oncelog::torture::kafka {

bool has_journal_guard(FileSystem& files, const std::vector<std::string>& data_dirs) {
  const auto is_guard = [](const DirEntry& entry) {
    return entry.type == FileType::kDirectory && entry.name.starts_with(kJournalGuard);
  };
  return std::ranges::any_of(data_dirs, [&](const std::string& data_dir) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    return entries.ok() && std::ranges::any_of(*entries, is_guard);
  });
}

}  // namespace oncelog::torture::kafka
