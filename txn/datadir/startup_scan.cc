// Classifies the names in data directories.
#include "txn/datadir/startup_scan.h"

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <span>
#include <string_view>

#include "oncelog/state_file.h"

#include "recovery/inspect/missing_logs.h"
#include "storage/base/unknown_version.h"
#include "storage/internal/own_files.h"
#include "storage/journal/journal_format.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/legacy/move_markers.h"

namespace oncelog {
namespace {

bool starts_with_other_version(FileSystem& files, const std::string& path) {
  const Result<std::shared_ptr<File>> file = files.open(path, OpenMode::kRead);
  std::array<char, 16> start{};
  if (!file.ok() || !(*file)->read_at(0, std::as_writable_bytes(std::span(start))).ok())
    return false;
  const std::string_view text(start.data(), start.size());
  return text.starts_with("version=") &&
         text.substr(0, text.find('\n')) != StateFile().version_line;
}

}  // namespace

Status check_state_versions(FileSystem& files, const std::string& data_dir,
                            const std::vector<DirEntry>& entries) {
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    if (entry.type != FileType::kRegular || !name.starts_with("oncelog.")) continue;
    // A file that this release does not know may be a state file of a later one.
    const OwnFile* const own = find_own_file(name);
    if (own != nullptr && own->content != OwnFile::Content::kState) continue;
    const StateFile file{.name = name};
    if (!starts_with_other_version(files, file.path_in(data_dir))) continue;
    const Result<StateText> text = file.load(files, data_dir);
    if (!text.ok() && is_unknown_version(text.error()))
      return unsupported_if_unknown_version(text.error());
  }
  return {};
}

bool is_blank_listing(const std::vector<DirEntry>& entries) {
  return std::ranges::none_of(entries, [](const DirEntry& entry) {
    return entry.name == kMetaPropertiesFile || entry.name == kCatalogFile ||
           parse_directory_name(entry.name).has_value();
  });
}

Status check_store_exists(FileSystem& files, const std::vector<std::string>& data_dirs) {
  Status unreadable;
  for (const std::string& path : data_dirs) {
    const Result<std::vector<DirEntry>> entries = files.list(path);
    if (entries.ok() && !is_blank_listing(*entries)) return {};
    if (!entries.ok() && entries.error().code != ErrorCode::kNotFound)
      unreadable = entries.status();
  }
  ONCELOG_TRY(unreadable);
  return make_error(ErrorCode::kNotFound, "there is no store in this directory")
      .at(data_dirs.at(0));
}

void StartupScan::add(DataDir& data_dir, const std::vector<DirEntry>& entries) {
  data_dirs_.push_back(&data_dir);
  // A tool that modifies single logs has no use for these notes.
  const auto note_ignored = [&](const std::string& subject) {
    if (!data_dir.is_maintenance()) notes_.push_back(subject + "; ignored");
  };
  for (const DirEntry& entry : entries) {
    const std::string path = data_dir.path() + '/' + entry.name;
    if (entry.type == FileType::kRegular && entry.name.starts_with(kTempPrefix)) {
      temporary_files_.push_back({&data_dir, path});
    }
    if (entry.type != FileType::kDirectory || entry.name.starts_with(kJournalGuard)) continue;
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    if (name) names_[&data_dir].insert(name->partition);
    if (name && entry.name.size() == kFileNameBytesMax) truncated_[&data_dir].push_back(entry.name);
    if (is_broker_directory(entry.name)) continue;  // only a broker knows whether it is in use
    if (!name) {
      note_ignored(path + ": not a partition directory");
    } else if (name->state == DirectoryState::kLive) {
      partitions_[name->partition].push_back(&data_dir);
    } else if (data_dir.is_maintenance() && name->state == DirectoryState::kDeleting) {
      if (data_dir.guard().was_found()) kept_.push_back({&data_dir, path, name->partition});
    } else if (is_leftover(name->state, path)) {
      directories_.push_back({&data_dir, path, name->partition});
    } else {
      note_ignored(path + ": stray or future replica");
    }
  }
}

bool StartupScan::has_directory(const DataDir& data_dir, const TopicPartition& name) const {
  const auto found = names_.find(&data_dir);
  if (found != names_.end() && found->second.contains(name)) return true;
  const auto truncated = truncated_.find(&data_dir);
  return truncated != truncated_.end() &&
         std::ranges::any_of(truncated->second, [&name](const std::string& directory) {
           return is_renamed_directory_of(directory, name);
         });
}

/// A `-future` directory without oncelog's marker belongs to Kafka and is kept.
bool StartupScan::is_leftover(DirectoryState state, const std::string& directory) const {
  if (state != DirectoryState::kFuture) return state == DirectoryState::kDeleting;
  const Result<bool> is_copy = is_legacy_move_destination(io_.files(), directory);
  return is_copy.ok() && *is_copy;
}

void StartupScan::erase_checkpoints(const Leftover& directory) {
  const std::string renamed = directory.path.substr(directory.path.rfind('/') + 1);
  std::vector<TopicPartition> names{directory.name};
  if (renamed.size() == kFileNameBytesMax) {  // the suffix may have truncated the topic's name
    for (const DataDir* const data_dir : data_dirs_) {
      for (const TopicPartition& name : data_dir->logs_with_records()) {
        if (is_renamed_directory_of(renamed, name)) names.push_back(name);
      }
    }
  }
  for (const TopicPartition& name : names) {
    const auto live = partitions_.find(name);
    for (DataDir* const data_dir : data_dirs_) {
      if (live == partitions_.end() || std::ranges::count(live->second, data_dir) == 0)
        data_dir->erase(name);
    }
  }
}

void StartupScan::remove_leftovers() {
  const auto warn = [this](const Status& removed) {
    if (!removed.ok()) notes_.push_back(to_string(removed.error()));
    return removed.ok();
  };
  std::erase_if(directories_, [this](const Leftover& directory) {
    // An incomplete copy is left to the tool that repeats the move, with both directories.
    const DataDir& data_dir = *directory.data_dir;
    return data_dir.has_failed() || (data_dir.is_maintenance() && data_dirs_.size() == 1);
  });
  // Once the directory is gone, checkpoints that remained would suggest a lost partition.
  for (const Leftover& directory : directories_)
    erase_checkpoints(directory);
  // An offline tool keeps these, but Kafka must not start with the entries of a deleted log.
  for (const Leftover& directory : kept_)
    erase_checkpoints(directory);
  const auto write_checkpoints = [&] {
    bool are_written = true;
    for (DataDir* const data_dir : data_dirs_) {
      if (!directories_.empty() && !data_dir->has_failed() && data_dir->dirty())
        are_written &= warn(data_dir->write());
    }
    return are_written;
  };
  bool may_remove = write_checkpoints();
  // So would entries in the journal, until the catalog has recorded the deletion.
  std::erase_if(directories_, [&](const Leftover& directory) {
    return !warn(directory.data_dir->replayed_journal().sync_and_release(directory.name));
  });
  if (!may_remove) {  // the disk may be full
    for (auto& [data_dir, path, name] : directories_) {
      LogLocation location{data_dir, path};
      warn(reduce_to_marker(io_.files(), location, name));
      path = location.directory;
    }
    may_remove = write_checkpoints();
  }
  for (const Leftover& directory : directories_) {
    if (may_remove) warn(remove_partition_directory(io_.files(), directory.path));
  }
  for (const Leftover& file : temporary_files_) {
    if (!file.data_dir->has_failed()) warn(remove_if_exists(io_.files(), file.path));
  }
}

}  // namespace oncelog
