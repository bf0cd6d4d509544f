// Queries of the store and the file system about data directories.
#include "tools/broker/topics/data_directories.h"

#include <algorithm>

#include "storage/internal/own_files.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

DataDirectories data_directories_of(const Store& store) {
  DataDirectories out;
  for (const DataDirSummary& directory : store.data_dirs()) {
    const bool has_failed = directory.state == DataDirSummary::State::kFailed;
    (has_failed ? out.offline : out.online).push_back(directory.path);
  }
  return out;
}

std::string data_dir_of(const std::string& partition_dir) {
  return partition_dir.substr(0, partition_dir.rfind('/'));
}

std::vector<std::string> find_journals(FileSystem& files,
                                       const std::vector<std::string>& data_dirs) {
  const auto is_journal = [](const DirEntry& entry) {
    return entry.type == FileType::kRegular && entry.name.starts_with(kJournalFile);
  };
  std::vector<std::string> found;
  for (const std::string& data_dir : data_dirs) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    if (entries.ok() && std::ranges::any_of(*entries, is_journal)) found.push_back(data_dir);
  }
  return found;
}

std::string find_metadata_dir(FileSystem& files, const std::vector<std::string>& data_dirs) {
  const std::string name = text("{}-0", kMetadataTopic);
  for (const std::string& data_dir : data_dirs) {
    const Result<std::vector<DirEntry>> entries = files.list(data_dir);
    if (entries.ok() && std::ranges::count(*entries, name, &DirEntry::name) > 0) return data_dir;
  }
  return "";
}

}  // namespace oncelog::tools::broker
