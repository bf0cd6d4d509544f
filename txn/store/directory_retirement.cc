// The steps of retiring a data directory.
#include "txn/store/directory_retirement.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "storage/base/message_text.h"
#include "storage/io/shortage.h"
#include "txn/datadir/catalog_recovery.h"

namespace oncelog {
namespace {

/// Several members have one path if a disk was replaced there.
Result<std::set<DirectoryId>> find_absent_members(const Catalog& catalog, const std::string& path) {
  std::set<DirectoryId> ids;
  std::string others;
  for (const auto& [id, recorded_path] : catalog.absent_members()) {
    if (recorded_path == path) ids.insert(id);
    others += (others.empty() ? "; the missing ones are " : ", ") + recorded_path;
  }
  if (!ids.empty()) return ids;
  return make_error(ErrorCode::kNotFound,
                    "no data directory of the store is missing at this path" + others)
      .at(path);
}

/// Forgetting to list a healthy directory must not cost its logs.
Status check_is_lost(FileSystem& files, const DataDirSet& directories, const std::string& path) {
  for (const std::unique_ptr<DataDir>& data_dir : directories.data_dirs()) {
    ONCELOG_TRY_ASSIGN(const std::string open_path, catalog_path_of(files, data_dir->path()));
    if (open_path == path) return {};  // a replacement disk
  }
  const Result<std::vector<DirEntry>> entries = files.list(path);
  if (!entries.ok()) {
    const bool is_unknown = is_shortage(entries.error()) || entries.error().sys_errno == EACCES;
    return is_unknown ? entries.status() : Status{};
  }
  const auto count = std::ranges::count_if(*entries, [](const DirEntry& entry) {
    const std::optional<PartitionDirectoryName> name = parse_directory_name(entry.name);
    return name && name->state == DirectoryState::kLive;
  });
  if (count == 0) return {};
  return make_error(ErrorCode::kPolicyViolation,
                    "the data directory is readable and holds " + count_text(count, "log") +
                        "; move or delete them first, or unmount the disk")
      .at(path);
}

}  // namespace

Status retire_directory(Io& io, DataDirSet& directories, LogRegistry& registry,
                        const std::string& path) {
  Catalog& catalog = directories.catalog();
  ONCELOG_TRY_ASSIGN(const std::string catalog_path, catalog_path_of(io.files(), path));
  ONCELOG_TRY_ASSIGN(const std::set<DirectoryId> ids, find_absent_members(catalog, catalog_path));
  const std::vector<TopicPartition> names = catalog.names_stored_in(ids);
  ONCELOG_TRY(check_is_lost(io.files(), directories, catalog_path));

  std::map<TopicPartition, RegisteredLog> claimed;
  Status retired = [&]() -> Status {
    for (const TopicPartition& name : names) {
      ONCELOG_TRY_ASSIGN(RegisteredLog log, registry.begin_delete(name));
      claimed.emplace(name, std::move(log));
      if (!claimed.at(name).is_offline())
        return make_error(ErrorCode::kBusy, "the log was created again").at(to_string(name));
    }
    return catalog.retire(ids);
  }();
  if (retired.ok()) directories.unavailable().erase(catalog_path);
  for (const auto& [name, log] : claimed) {
    if (retired.ok()) static_cast<void>(directories.set_aside_obsolete_copies(name));
    registry.end_delete(name, retired.ok() ? RegisteredLog{} : log);
  }
  return retired;
}

}  // namespace oncelog
