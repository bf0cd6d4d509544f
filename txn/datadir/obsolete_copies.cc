// Renames and deletes obsolete copies of a log.
#include "txn/datadir/obsolete_copies.h"

#include <utility>

#include "storage/base/assert.h"
#include "txn/datadir/partition_directory.h"

namespace oncelog {
namespace {

Status rename_copy(Io& io, DataDir& data_dir, const TopicPartition& name, DirectoryState state,
                   std::vector<std::string>& renamed) {
  Result<std::string> path =
      mark_partition_directory(io, {&data_dir, partition_path(data_dir, name)}, name, state);
  if (path.ok()) {
    renamed.push_back(std::move(path).value());
  } else if (path.error().code != ErrorCode::kNotFound) {
    return path.error();
  }
  ONCELOG_TRY(io.files().sync_directory(data_dir.path()));
  return data_dir.forget(name);
}

}  // namespace

Status rename_obsolete_copies(Io& io, Catalog& catalog, const TopicPartition& name,
                              DirectoryState state, std::vector<std::string>& renamed,
                              const DataDir* only) {
  ONCELOG_ASSERT(state == DirectoryState::kDeleting || state == DirectoryState::kStray);
  CatalogEntry entry = catalog.find(name);
  if (entry.obsolete.empty()) return {};
  if (entry.current) {
    const DataDir* const home = catalog.find_directory(entry.current->directory);
    if (home == nullptr || home->has_failed()) return {};
    ONCELOG_TRY(catalog.confirm(name));
  }
  Status first;
  for (const LogCopy& copy : std::vector(entry.obsolete)) {
    DataDir* const data_dir = catalog.find_directory(copy.directory);
    if (data_dir == nullptr || data_dir->has_failed()) continue;
    if (only != nullptr && data_dir != only) continue;
    CatalogEntry remaining = entry;
    remaining.erase_obsolete(copy.directory);
    Status status = rename_copy(io, *data_dir, name, state, renamed);
    if (status.ok()) status = catalog.commit({{name, remaining}}, nullptr);
    if (status.ok()) entry = std::move(remaining);
    if (first.ok()) first = std::move(status);
  }
  return first;
}

Status delete_obsolete_copies(Io& io, Catalog& catalog, const TopicPartition& name,
                              const DataDir* only) {
  std::vector<std::string> renamed;
  // After an error a rename may not be durable, so the files are left to the next startup.
  ONCELOG_TRY(rename_obsolete_copies(io, catalog, name, DirectoryState::kDeleting, renamed, only));
  for (const std::string& path : renamed)
    ONCELOG_TRY(remove_partition_directory(io.files(), path));
  return {};
}

std::string describe_stray(const std::string& path) {
  return path + ": old copy of a log that was moved or deleted; set aside";
}

}  // namespace oncelog
