// Looks for guard directories.
#include "tools/torture/kafka/journal_guard.h"

#include <algorithm>

#include "storage/internal/own_files.h"

namespace oncelog::torture::kafka {

namespace {

bool has_guard(FileSystem& files, const std::vector<std::string>& data_dirs, bool only_of_journal) {
  const auto is_guard = [only_of_journal](const DirEntry& entry) {
    return entry.type == FileType::kDirectory && entry.name.starts_with(kJournalGuard) &&
           !(only_of_journal && entry.name == kTransactionGuard);
  };
  return std::ranges::any_of(data_dirs, [&](const std::string& data_dir) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    return entries.ok() && std::ranges::any_of(*entries, is_guard);
  });
}

}  // namespace

bool has_journal_guard(FileSystem& files, const std::vector<std::string>& data_dirs) {
  return has_guard(files, data_dirs, true);
}

bool keeps_kafka_out(FileSystem& files, const std::vector<std::string>& data_dirs) {
  return has_guard(files, data_dirs, false);
}

}  // namespace oncelog::torture::kafka
