// Classifies the names in data directories.
#include "txn/datadir/startup_scan.h"

#include <optional>

#include "index/derived_file.h"
#include "storage/segment/file_names.h"

namespace oncelog {

Status StartupScan::add(DataDir& root, const std::vector<DirEntry>& entries) {
  ++roots_;
  for (const DirEntry& entry : entries) {
    const std::string path = root.path() + '/' + entry.name;
    if (entry.type == FileType::kRegular && entry.name.starts_with(kTempPrefix)) {
      temporary_files_.push_back({&root, path});
    }
    if (entry.type != FileType::kDirectory) continue;
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    if (!name || is_broker_directory(entry.name)) {
      notes_.push_back(path + ": not a partition directory; ignored");
    } else if (name->state == DirectoryState::kLive) {
      ONCELOG_TRY(add_log(name->partition, {&root, path}));
    } else if (root.is_maintenance() && name->state == DirectoryState::kDeleting) {
      notes_.push_back(path + ": marked for deletion; ignored");
    } else if (is_obsolete(name->state, path)) {
      directories_.push_back({&root, path});
    } else {
      notes_.push_back(path + ": stray or future replica; ignored");
    }
  }
  return {};
}

Result<bool> StartupScan::is_move_destination(const std::string& directory) const {
  const Result<FileStat> marker = io_.files().stat(directory + '/' + std::string(kMovedFile));
  if (!marker.ok() && marker.error().code != ErrorCode::kNotFound) return marker.error();
  return marker.ok();
}

/// A `-future` directory without oncelog's marker belongs to Kafka and is kept.
bool StartupScan::is_obsolete(DirectoryState state, const std::string& directory) const {
  if (state != DirectoryState::kFuture) return state == DirectoryState::kDeleting;
  const Result<bool> is_copy = is_move_destination(directory);
  return is_copy.ok() && *is_copy;
}

Status StartupScan::add_log(const TopicPartition& name, const LogLocation& found) {
  const auto [entry, is_first] = logs_.emplace(name, found);
  if (is_first) return {};
  LogLocation& known = entry->second;
  ONCELOG_TRY_ASSIGN(const bool found_is_new, is_move_destination(found.directory));
  ONCELOG_TRY_ASSIGN(const bool known_is_new, is_move_destination(known.directory));
  if (found_is_new == known_is_new) {
    return make_error(ErrorCode::kAlreadyExists, "partition " + to_string(name) +
                                                     " has a second directory, " + known.directory)
        .at(found.directory);
  }
  move_sources_.emplace_back(name, found_is_new ? known : found);
  if (found_is_new) known = found;
  return {};
}

void StartupScan::remove_leftovers() {
  const auto warn = [this](const Status& removed) {
    if (!removed.ok()) notes_.push_back(to_string(removed.error()));
  };
  for (const auto& [root, path] : directories_) {
    // An incomplete copy is left to the tool that repeats the move, with both directories.
    if (root->is_maintenance() && roots_ == 1) continue;
    if (!root->has_failed()) warn(remove_partition_directory(io_.files(), path));
  }
  for (const auto& [root, path] : temporary_files_) {
    if (!root->has_failed()) warn(remove_if_exists(io_.files(), path));
  }
  for (const auto& [name, source] : move_sources_) {
    // In a failed data directory the destination's name may not be durable.
    if (source.root->has_failed() || logs_.at(name).root->has_failed()) continue;
    warn(mark_stray(name, source));
  }
}

Status StartupScan::mark_stray(const TopicPartition& name, const LogLocation& source) {
  ONCELOG_TRY_ASSIGN(const std::string stray,
                     mark_partition_directory(io_, source, name, DirectoryState::kStray));
  notes_.push_back(stray + ": old copy of a log that was moved to " + logs_.at(name).directory);
  ONCELOG_TRY(io_.files().sync_directory(source.root->path()));
  return source.root->forget(name);
}

}  // namespace oncelog
