// Merges the catalog files, and chooses among a log's directories as a store does at startup.
#include "txn/offline/log_locator.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "oncelog/partition_directory.h"

#include "recovery/journal/journal_target.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/catalog_file.h"
#include "txn/datadir/catalog_recovery.h"
#include "txn/datadir/startup_scan.h"

namespace oncelog {
namespace {

Error missing_disk_error(const std::string& path) {
  return make_error(ErrorCode::kIo,
                    "the data directory is missing or empty; mount its disk, and list all of the "
                    "store's data directories")
      .at(path);
}

std::optional<MetaProperties> read_node_identity(FileSystem& files, const std::string& data_dir) {
  const auto bytes =
      read_whole_file(files, data_dir + '/' + std::string(kMetaPropertiesFile), 1 << 20);
  if (!bytes.ok()) return std::nullopt;
  auto meta = decode_meta_properties({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
  return meta.ok() ? std::optional(std::move(meta).value()) : std::nullopt;
}

/// The catalog at one moment, and which of its members are present.
class LogLocator {
 public:
  LogLocator(FileSystem& files, const std::vector<std::string>& data_dirs)
      : files_(files), data_dirs_(data_dirs) {}

  Status load();
  Result<std::string> locate(const TopicPartition& name) const;
  Result<std::set<TopicPartition>> possible_names() const;
  Status require_all_disks() const;

 private:
  Status identify(const std::string& data_dir);
  Result<bool> is_own_disk(const std::string& data_dir) const;
  bool is_present(const DirectoryId& id) const {
    return std::ranges::any_of(ids_, [&](const auto& one) { return one.second == id; });
  }

  FileSystem& files_;
  const std::vector<std::string>& data_dirs_;
  CatalogContents catalog_;
  std::map<std::string, DirectoryId> ids_;  // by path
  std::set<std::string> missing_;           // the paths at which a member should be
};

Status LogLocator::load() {
  for (const std::string& data_dir : data_dirs_) {
    ONCELOG_TRY_ASSIGN(const std::optional<CatalogFile> file, load_catalog(files_, data_dir));
    if (!file) continue;
    ids_[data_dir] = file->self;
    catalog_.merge(file->contents);
  }
  for (const std::string& data_dir : data_dirs_)
    ONCELOG_TRY(identify(data_dir));
  return {};
}

/// If a member is expected at this path, either its disk or only its catalog file is missing.
Status LogLocator::identify(const std::string& data_dir) {
  ONCELOG_TRY_ASSIGN(const std::string path, catalog_path_of(files_, data_dir));
  for (const auto& [id, member] : catalog_.members) {
    if (member.path != path || member.is_retired || is_present(id)) continue;
    ONCELOG_TRY_ASSIGN(const bool is_own, is_own_disk(data_dir));
    if (is_own) {
      ids_.emplace(data_dir, id);
    } else {
      missing_.insert(data_dir);
    }
  }
  return {};
}

/// False for an empty mount point, and for the disk of another node.
Result<bool> LogLocator::is_own_disk(const std::string& data_dir) const {
  const Status used = check_store_exists(files_, {data_dir});
  if (!used.ok() && used.error().code == ErrorCode::kNotFound) return false;
  ONCELOG_TRY(used);
  const std::optional<MetaProperties> own = read_node_identity(files_, data_dir);
  return std::ranges::all_of(ids_, [&](const auto& member) {
    const std::optional<MetaProperties> other = read_node_identity(files_, member.first);
    return !own || !other ||
           (own->cluster_id == other->cluster_id && own->node_id == other->node_id);
  });
}

Status LogLocator::require_all_disks() const {
  if (!missing_.empty()) return missing_disk_error(*missing_.begin());
  if (!ids_.empty()) return {};
  Status exists = check_store_exists(files_, data_dirs_);
  if (exists.ok() || exists.error().code != ErrorCode::kNotFound) return exists;
  return missing_disk_error(data_dirs_.front());
}

Result<std::string> LogLocator::locate(const TopicPartition& name) const {
  const auto listed = catalog_.entries.find(name);
  const CatalogEntry entry = listed == catalog_.entries.end() ? CatalogEntry() : listed->second;
  std::vector<std::string> found;
  std::vector<std::string> other_sides;  // of a move
  for (const std::string& data_dir : data_dirs_) {
    if (missing_.contains(data_dir)) continue;
    const std::string path = data_dir + '/' + to_string(name);
    const Result<FileStat> stat = files_.stat(path);
    if (!stat.ok() && stat.error().code == ErrorCode::kNotFound) continue;
    ONCELOG_TRY(stat.status());
    const LogCopy* const obsolete =
        ids_.contains(data_dir) ? entry.obsolete_in(ids_.at(data_dir)) : nullptr;
    std::optional<Uuid> id;
    if (obsolete != nullptr) {
      ONCELOG_TRY_ASSIGN(id, read_topic_id(files_, path));
    }
    if (obsolete == nullptr || obsolete->topic_id != id.value_or(Uuid{})) {
      found.push_back(path);
    } else if (entry.current && entry.current->topic_id == obsolete->topic_id) {
      other_sides.push_back(path);
    }
  }
  if (found.empty() && entry.current) {
    const CatalogMember& home = catalog_.members.at(entry.current->directory);
    if (is_present(entry.current->directory)) {
      found = std::move(other_sides);
    } else if (!home.is_retired) {
      return missing_disk_error(home.path + '/' + to_string(name));
    }
  }
  if (found.size() > 1) {
    return make_error(ErrorCode::kBusy, "the log is also in " + found[0] +
                                            "; retry, or open the store to finish its move")
        .at(found[1]);
  }
  if (!found.empty()) return found[0];
  ONCELOG_TRY(require_all_disks());
  return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
}

/// Includes the catalog's names, because the listings can miss a log that moves between them.
Result<std::set<TopicPartition>> LogLocator::possible_names() const {
  std::set<TopicPartition> names;
  for (const auto& [name, entry] : catalog_.entries)
    names.insert(name);
  for (const std::string& data_dir : data_dirs_) {
    ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files_.list(data_dir));
    for (const DirEntry& entry : entries) {
      if (entry.type != FileType::kDirectory || is_broker_directory(entry.name)) continue;
      if (std::optional<TopicPartition> name = parse_partition_name(entry.name))
        names.insert(*std::move(name));
    }
  }
  return names;
}

}  // namespace

Result<std::string> locate_log(FileSystem& files, const std::vector<std::string>& data_dirs,
                               const TopicPartition& name) {
  LogLocator locator(files, data_dirs);
  ONCELOG_TRY(locator.load());
  return locator.locate(name);
}

Result<std::vector<TopicPartition>> list_logs(FileSystem& files,
                                              const std::vector<std::string>& data_dirs) {
  constexpr int kLookupsMax = 3;  // each can miss a log that moves meanwhile
  LogLocator locator(files, data_dirs);
  ONCELOG_TRY(locator.load());
  ONCELOG_TRY(locator.require_all_disks());
  ONCELOG_TRY_ASSIGN(const std::set<TopicPartition> possible, locator.possible_names());
  std::vector<TopicPartition> names;
  for (const TopicPartition& name : possible) {
    for (int lookup = 0; lookup < kLookupsMax; ++lookup) {
      const Result<std::string> path = locator.locate(name);
      if (!path.ok() && path.error().code == ErrorCode::kNotFound) continue;
      names.push_back(name);  // opening it reports any other error
      break;
    }
  }
  return names;
}

}  // namespace oncelog
