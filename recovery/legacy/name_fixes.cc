// Chooses names that Kafka ignores.
#include "recovery/legacy/name_fixes.h"

#include <set>
#include <utility>

#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

std::string name_without_kafka_suffix(const std::string& name, int copy) {
  if (auto current = current_name_of_legacy_file(name, copy)) return *std::move(current);
  return name + (copy == 0 ? "" : '.' + std::to_string(copy)) + ".bin";
}

}  // namespace

std::vector<FileRename> plan_name_fixes(std::span<const DirEntry> entries) {
  std::set<std::string> taken;
  for (const DirEntry& entry : entries) {
    if (is_own_file_name(entry.name)) taken.insert(entry.name);
  }
  std::vector<FileRename> out;
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular) continue;
    if (!is_own_file_name(entry.name) || !has_kafka_suffix(entry.name)) continue;
    std::string name = name_without_kafka_suffix(entry.name, 0);
    for (int copy = 1; !taken.insert(name).second; ++copy)
      name = name_without_kafka_suffix(entry.name, copy);
    out.push_back({entry.name, std::move(name)});
  }
  return out;
}

Status apply_name_fixes(FileSystem& files, const std::string& directory,
                        std::span<const FileRename> fixes) {
  for (const FileRename& fix : fixes)
    ONCELOG_TRY(files.rename(directory + '/' + fix.from, directory + '/' + fix.to));
  return fixes.empty() ? Status{} : files.sync_directory(directory);
}

}  // namespace oncelog
