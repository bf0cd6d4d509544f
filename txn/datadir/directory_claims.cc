// Finds out whether a partition directory is linked, and who else uses it.
#include "txn/datadir/directory_claims.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <utility>
#include <vector>

#include "index/text_files.h"
#include "storage/io/directory_lock.h"
#include "storage/io/shortage.h"

namespace oncelog {
namespace {

bool is_same_directory(const FileStat& left, const FileStat& right) {
  return left.device == right.device && left.inode == right.inode;
}

bool leads_to(FileSystem& files, const std::string& path, const FileStat& directory) {
  const Result<FileStat> found = files.stat(path);
  return found.ok() && is_same_directory(*found, directory);
}

bool is_live_partition_name(std::string_view name) {
  const std::optional<PartitionDirectoryName> parsed = parse_directory_name(name);
  return parsed && parsed->state == DirectoryState::kLive;
}

Error shared_directory(const std::string& path, const std::string& other) {
  return make_error(ErrorCode::kLocked, "this is the same directory as " + other +
                                            "; give each log a directory of its own")
      .at(path);
}

/// Whether `target` is a partition directory of a running store or broker.
Result<bool> is_in_locked_data_dir(FileSystem& files, const std::string& target) {
  const std::size_t slash = target.rfind('/');
  if (!is_live_partition_name(std::string_view(target).substr(slash + 1))) return false;
  const Result<std::shared_ptr<File>> lock =
      files.open(target.substr(0, slash + 1).append(kLockFile), OpenMode::kRead);
  if (lock.ok()) return (*lock)->is_locked();
  return is_shortage(lock.error()) ? Result<bool>(lock.error()) : false;
}

Result<std::optional<UniqueFd>> lock_with_spare_descriptor(FileSystem& files,
                                                           const std::string& path,
                                                           const FileStat& directory) {
  Result<std::optional<UniqueFd>> lock = lock_directory(path, directory);
  if (lock.ok() || !is_shortage(lock.error())) return lock;
  ONCELOG_TRY(files.list(path).status());  // makes the store close a cached file
  return lock_directory(path, directory);
}

}  // namespace

Status DirectoryClaims::claim(FileSystem& files, const LogLocation& location) {
  if (!location.data_dir->is_native()) return {};
  const std::string& path = location.directory;
  const Result<FileStat> directory = files.stat(path);
  if (!directory.ok())
    return directory.error().code == ErrorCode::kNotFound ? Status() : directory.status();
  ONCELOG_TRY_ASSIGN(const std::string absolute, files.absolute_path(path));
  const std::optional<std::string> target = link_target(absolute);
  const MutexLock guard(mutex_);
  for (const auto& [other, claim] : linked_) {
    if (is_same_directory(claim.directory, *directory))
      return other == path ? Status() : shared_directory(path, other);
  }
  Result<std::optional<UniqueFd>> lock = lock_with_spare_descriptor(files, absolute, *directory);
  if (!lock.ok() && lock.error().code == ErrorCode::kLocked) {
    return shared_directory(path, target ? *target + ", which another store uses"
                                         : "a link to " + absolute + " that another store uses");
  }
  ONCELOG_TRY(lock.status());
  if (target) {
    ONCELOG_TRY_ASSIGN(const bool is_in_use, is_in_locked_data_dir(files, *target));
    if (is_in_use) return shared_directory(path, *target + ", whose data directory is in use");
  }
  if (target || directory->device != location.data_dir->device())
    linked_.insert_or_assign(path, Claim{*directory, std::move(*lock).value_or(UniqueFd())});
  return {};
}

Status DirectoryClaims::claim_as_only_link(FileSystem& files, const LogLocation& location,
                                           std::span<const std::unique_ptr<DataDir>> data_dirs) {
  ONCELOG_TRY(claim(files, location));
  FileStat directory;
  {
    const MutexLock guard(mutex_);
    const auto found = linked_.find(location.directory);
    if (found == linked_.end()) return {};
    directory = found->second.directory;
  }
  for (const std::unique_ptr<DataDir>& data_dir : data_dirs) {
    if (data_dir->has_failed()) continue;
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir->path()));
    for (const DirEntry& entry : entries) {
      const std::string other = data_dir->path() + '/' + entry.name;
      if (other != location.directory && is_live_partition_name(entry.name) &&
          leads_to(files, other, directory))
        return shared_directory(location.directory, other);
    }
  }
  return {};
}

void DirectoryClaims::release_unused(FileSystem& files) {
  const MutexLock guard(mutex_);
  std::erase_if(linked_, [&files](const auto& link) {
    const Result<FileStat> found = files.stat(link.first);
    return found.ok() ? !is_same_directory(*found, link.second.directory)
                      : found.error().code == ErrorCode::kNotFound;
  });
}

void DirectoryClaims::release_all() {
  const MutexLock guard(mutex_);
  linked_.clear();
}

Status check_own_name(FileSystem& files, const DataDir& data_dir, const TopicPartition& name) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(data_dir.path()));
  const std::string wanted = to_string(name);
  if (std::ranges::count(entries, wanted, &DirEntry::name) > 0) return {};
  const auto lower = [](char letter) { return std::tolower(static_cast<unsigned char>(letter)); };
  for (const DirEntry& entry : entries) {
    if (!std::ranges::equal(entry.name, wanted, {}, lower, lower)) continue;
    return make_error(ErrorCode::kAlreadyExists,
                      "cannot create the log: the file system ignores letter case, so this is the "
                      "same directory as " +
                          data_dir.path() + '/' + entry.name)
        .at(partition_path(data_dir, name));
  }
  return {};
}

}  // namespace oncelog
