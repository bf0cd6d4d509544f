// The steps of deleting logs.
#include "txn/store/log_deletion.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "recovery/inspect/missing_logs.h"
#include "storage/base/assert.h"
#include "storage/internal/own_files.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/obsolete_copies.h"
#include "txn/datadir/partition_directory.h"

namespace oncelog {
namespace {

struct LogDeletion {
  TopicPartition name;
  std::optional<RegisteredLog> claimed = {};
  LogLocation renamed = {};             // empty for an offline log
  DirectoryJournal* journal = nullptr;  // set once it knows that the log is being deleted
  bool is_marked = false;               // so it does not wait for the offset checkpoints
  Status status = {};
};

/// Replicas and tiered logs wait for the offset checkpoints. So does a log whose marker would have
/// a truncated name, which does not identify it.
bool may_defer_checkpoints(FileSystem& files, const TopicPartition& name,
                           const RegisteredLog& log) {
  const DataDir* const home = log.location.data_dir;
  if (home == nullptr || !home->defers_checkpoints()) return false;
  const std::size_t path_bytes = deletion_marker_path(home->path(), name).size();
  if (path_bytes - home->path().size() - 1 >= kFileNameBytesMax) return false;
  if (log.core) {
    const LogOptions options = log.core->options();
    return options.visibility != Visibility::kEmbedder && !options.remote_storage_enable;
  }
  return !home->checkpointed_state_of(name).high_watermark &&
         !files.stat(log.location.directory + '/' + std::string(kManifestCopyFile)).ok();
}

/// Makes every copy of the log obsolete.
Status commit_deletion_to_catalog(Catalog& catalog, const TopicPartition& name, DataDir* home) {
  CatalogEntry entry = catalog.find(name);
  if (entry.current) entry.add_obsolete(*entry.current);
  entry.current.reset();
  return catalog.commit({{name, entry}}, home);
}

Status rename_to_deleting(Io& io, const TopicPartition& name, LogLocation& location) {
  if (location.directory != partition_path(*location.data_dir, name)) return {};
  ONCELOG_TRY_ASSIGN(location.directory,
                     mark_partition_directory(io, location, name, DirectoryState::kDeleting));
  return {};
}

Status begin_deletion(Io& io, DataDirSet& directories, LogDeletion& deletion) {
  const TopicPartition& name = deletion.name;
  RegisteredLog& log = *deletion.claimed;
  Catalog& catalog = directories.catalog();
  if (log.is_offline()) {
    if (!directories.unavailable().empty()) return offline_log_error(log.location.directory);
    ONCELOG_TRY(commit_deletion_to_catalog(catalog, name, nullptr));
    log = {};
    static_cast<void>(directories.set_aside_obsolete_copies(name));
    return {};
  }
  DataDir& home = *log.location.data_dir;
  ONCELOG_TRY(home.failure());
  ONCELOG_TRY(
      directories.claims().claim_as_only_link(io.files(), log.location, directories.data_dirs()));
  ONCELOG_TRY(catalog.confirm_id(home));
  log.is_unclean = true;
  home.note_data_loss();
  if (log.core) {
    deletion.journal = &directories.shard_of(home, name).journal();
    ONCELOG_TRY(deletion.journal->set_being_deleted(name, true));
    ONCELOG_TRY(log.core->abandon_and_wait("the log was deleted"));
  }
  static_cast<void>(delete_obsolete_copies(io, catalog, name));
  // Without the log's own directory, startup would take a remaining copy for the log.
  const bool has_other_copies = !catalog.find(name).obsolete.empty();
  if (has_other_copies) ONCELOG_TRY(commit_deletion_to_catalog(catalog, name, &home));
  Status renamed = rename_to_deleting(io, name, log.location);
  if (renamed.ok() || has_other_copies)
    log = {.location = log.location, .core = nullptr, .is_unclean = true, .is_deleting = true};
  return renamed;
}

/// kNotFound unless the log has lost its directory.
Status forget_missing_log(const DataDirSet& directories, const TopicPartition& name) {
  const bool is_lost = !directories.check_not_lost(name).ok();
  for (const std::unique_ptr<DataDir>& data_dir : directories.data_dirs()) {
    if (!data_dir->has_failed() && data_dir->lists(name)) ONCELOG_TRY(data_dir->forget(name));
  }
  if (is_lost) return {};
  return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
}

Status claim_and_rename(Io& io, DataDirSet& directories, LogRegistry& registry,
                        LogDeletion& deletion) {
  const TopicPartition& name = deletion.name;
  ONCELOG_TRY_ASSIGN(deletion.claimed, registry.begin_delete(name));
  RegisteredLog& log = *deletion.claimed;
  ONCELOG_TRY(resume_deletion(io, directories, name, log));
  if (!log.exists()) return forget_missing_log(directories, name);
  const bool defers = may_defer_checkpoints(io.files(), name, log);
  ONCELOG_TRY(begin_deletion(io, directories, deletion));
  deletion.renamed = log.location;
  deletion.is_marked =
      defers &&
      io.files().make_directory(deletion_marker_path(log.location.data_dir->path(), name)).ok();
  return {};
}

Status commit_deleted_names(FileSystem& files, DataDir& data_dir, DataDirSet& directories,
                            const std::vector<LogDeletion*>& deletions) {
  ONCELOG_TRY(files.sync_directory(data_dir.path()));
  Catalog& catalog = directories.catalog();
  Catalog::Changes changes;
  for (const LogDeletion* const deletion : deletions) {
    const TopicPartition& name = deletion->name;
    ONCELOG_TRY(directories.shard_of(data_dir, name).journal().forget(name));
    // A new log of this name starts at offset 0.
    deletion->is_marked ? data_dir.erase_marked(name) : data_dir.erase(name);
    CatalogEntry& entry = changes[name] = catalog.find(name);
    entry.current.reset();
    entry.erase_obsolete(catalog.id_of(data_dir));
  }
  if (!std::ranges::all_of(deletions, &LogDeletion::is_marked) && data_dir.dirty())
    ONCELOG_TRY(data_dir.write());
  // An entry that a failed move, or a move by hand, has left would suggest a lost partition.
  for (const LogDeletion* const deletion : deletions) {
    for (const std::unique_ptr<DataDir>& other : directories.data_dirs()) {
      if (other->lists(deletion->name)) other->erase(deletion->name);
    }
  }
  return catalog.commit(changes, nullptr);
}

/// The deletion is committed, so another data directory that is full or failing must not stop it.
Status remove_renamed(FileSystem& files, const DataDirSet& directories, LogDeletion& deletion) {
  bool is_needed = false;
  for (const std::unique_ptr<DataDir>& data_dir : directories.data_dirs())
    is_needed |= !deletion.is_marked && !data_dir->reconcile(deletion.name).ok();
  return is_needed ? reduce_to_marker(files, deletion.renamed, deletion.name)
                   : remove_partition_directory(files, deletion.renamed.directory);
}

void commit_deletions(FileSystem& files, DataDirSet& directories, DataDir& data_dir,
                      std::vector<LogDeletion>& deletions) {
  std::vector<LogDeletion*> here;
  for (LogDeletion& deletion : deletions) {
    if (deletion.renamed.data_dir == &data_dir) here.push_back(&deletion);
  }
  if (here.empty()) return;
  const Status committed = commit_deleted_names(files, data_dir, directories, here);
  for (LogDeletion* const deletion : here) {
    deletion->status = committed;
    if (committed.ok()) deletion->claimed = RegisteredLog{};
  }
}

}  // namespace

Status resume_deletion(Io& io, DataDirSet& directories, const TopicPartition& name,
                       RegisteredLog& log) {
  if (!log.is_deleting) return {};
  ONCELOG_ASSERT(log.location.data_dir != nullptr);
  ONCELOG_TRY(rename_to_deleting(io, name, log.location));
  LogDeletion deletion{.name = name, .renamed = log.location};
  ONCELOG_TRY(commit_deleted_names(io.files(), *log.location.data_dir, directories, {&deletion}));
  log = {};
  static_cast<void>(remove_renamed(io.files(), directories, deletion));  // or at startup
  return {};
}

std::vector<Status> delete_together(Io& io, DataDirSet& directories, LogRegistry& registry,
                                    const std::vector<TopicPartition>& names) {
  FileSystem& files = io.files();
  std::vector<LogDeletion> deletions;
  deletions.reserve(names.size());
  for (const TopicPartition& name : names) {
    LogDeletion& deletion = deletions.emplace_back(LogDeletion{name});
    deletion.status = claim_and_rename(io, directories, registry, deletion);
  }
  for (const std::unique_ptr<DataDir>& data_dir : directories.data_dirs())
    commit_deletions(files, directories, *data_dir, deletions);
  for (const LogDeletion& deletion : deletions) {
    if (deletion.journal != nullptr && !deletion.status.ok())
      static_cast<void>(deletion.journal->set_being_deleted(deletion.name, false));
    if (deletion.claimed) registry.end_delete(deletion.name, *deletion.claimed);
  }

  // The names are free again: a new log gets a directory of its own.
  std::vector<Status> results;
  results.reserve(names.size());
  std::vector<Shard*> shards;
  for (LogDeletion& deletion : deletions) {
    const bool has_files = deletion.status.ok() && deletion.renamed.data_dir != nullptr;
    results.push_back(has_files ? remove_renamed(files, directories, deletion) : deletion.status);
    if (!has_files) continue;
    Shard* const shard = &directories.shard_of(*deletion.renamed.data_dir, deletion.name).shard();
    if (std::ranges::find(shards, shard) == shards.end()) shards.push_back(shard);
  }
  directories.claims().release_unused(files);
  for (Shard* const shard : shards)
    static_cast<void>(shard->drain_callbacks());  // fails only inside a callback
  return results;
}

}  // namespace oncelog
