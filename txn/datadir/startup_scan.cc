// Classifies the names in data directories.
#include "txn/datadir/startup_scan.h"

#include <algorithm>
#include <optional>

#include "index/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/legacy_move_markers.h"

namespace oncelog {

bool is_blank_listing(const std::vector<DirEntry>& entries) {
  return std::ranges::none_of(entries, [](const DirEntry& entry) {
    return entry.name == kMetaPropertiesFile || entry.name == kCatalogFile ||
           parse_directory_name(entry.name).has_value();
  });
}

void StartupScan::add(DataDir& data_dir, const std::vector<DirEntry>& entries) {
  ++data_dirs_;
  for (const DirEntry& entry : entries) {
    const std::string path = data_dir.path() + '/' + entry.name;
    if (entry.type == FileType::kRegular && entry.name.starts_with(kTempPrefix)) {
      temporary_files_.push_back({&data_dir, path});
    }
    if (entry.type != FileType::kDirectory) continue;
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    if (!name || is_broker_directory(entry.name)) {
      notes_.push_back(path + ": not a partition directory; ignored");
    } else if (name->state == DirectoryState::kLive) {
      partitions_[name->partition].push_back(&data_dir);
    } else if (data_dir.is_maintenance() && name->state == DirectoryState::kDeleting) {
      notes_.push_back(path + ": marked for deletion; ignored");
    } else if (is_leftover(name->state, path)) {
      directories_.push_back({&data_dir, path});
    } else {
      notes_.push_back(path + ": stray or future replica; ignored");
    }
  }
}

/// A `-future` directory without oncelog's marker belongs to Kafka and is kept.
bool StartupScan::is_leftover(DirectoryState state, const std::string& directory) const {
  if (state != DirectoryState::kFuture) return state == DirectoryState::kDeleting;
  const Result<bool> is_copy = is_legacy_move_destination(io_.files(), directory);
  return is_copy.ok() && *is_copy;
}

void StartupScan::remove_leftovers() {
  const auto warn = [this](const Status& removed) {
    if (!removed.ok()) notes_.push_back(to_string(removed.error()));
  };
  for (const auto& [data_dir, path] : directories_) {
    // An incomplete copy is left to the tool that repeats the move, with both directories.
    if (data_dir->is_maintenance() && data_dirs_ == 1) continue;
    if (!data_dir->has_failed()) warn(remove_partition_directory(io_.files(), path));
  }
  for (const auto& [data_dir, path] : temporary_files_) {
    if (!data_dir->has_failed()) warn(remove_if_exists(io_.files(), path));
  }
}

}  // namespace oncelog
