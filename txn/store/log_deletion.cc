// The steps of deleting logs.
#include "txn/store/log_deletion.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "txn/datadir/partition_directory.h"

namespace oncelog {
namespace {

struct LogDeletion {
  TopicPartition name;
  std::optional<RegisteredLog> claimed = {};
  LogLocation renamed = {};
  Status status = {};
};

Status rename_for_deletion(Io& io, LogRegistry& registry, LogDeletion& deletion) {
  const TopicPartition& name = deletion.name;
  ONCELOG_TRY_ASSIGN(deletion.claimed, registry.begin_delete(name));
  RegisteredLog& log = *deletion.claimed;
  ONCELOG_TRY(log.run_cleanup());
  if (!log.exists()) return make_error(ErrorCode::kNotFound, "no such log").at(to_string(name));
  ONCELOG_TRY(log.location.root->failure());
  log.is_unclean = true;
  log.location.root->note_data_loss();
  if (log.core) ONCELOG_TRY(log.core->abandon_and_wait("the log was deleted"));
  ONCELOG_TRY_ASSIGN(std::string path,
                     mark_partition_directory(io, log.location, name, DirectoryState::kDeleting));
  deletion.renamed = {log.location.root, std::move(path)};
  log = {};
  return {};
}

Status commit_deleted_names(FileSystem& files, DataDir& root, DataDirSet& directories,
                            const std::vector<TopicPartition>& names) {
  ONCELOG_TRY(files.sync_directory(root.path()));
  for (const TopicPartition& name : names) {
    ONCELOG_TRY(directories.shard_of(root, name).journal().forget(name));
    root.erase(name);  // a new log of this name starts at offset 0
  }
  return root.dirty() ? root.write() : Status{};
}

void commit_deletions(FileSystem& files, DataDirSet& directories, DataDir& root,
                      std::vector<LogDeletion>& deletions) {
  std::vector<TopicPartition> names;
  for (const LogDeletion& deletion : deletions) {
    if (deletion.renamed.root == &root) names.push_back(deletion.name);
  }
  if (names.empty()) return;
  const Status committed = commit_deleted_names(files, root, directories, names);
  if (committed.ok()) return;
  for (LogDeletion& deletion : deletions) {
    if (deletion.renamed.root != &root) continue;
    deletion.status = committed;
    deletion.claimed->cleanup = [&files, &root, &directories, name = deletion.name,
                                 path = deletion.renamed.directory]() -> Status {
      ONCELOG_TRY(commit_deleted_names(files, root, directories, {name}));
      static_cast<void>(remove_partition_directory(files, path));  // or at the next startup
      return {};
    };
  }
}

}  // namespace

std::vector<Status> delete_together(Io& io, DataDirSet& directories, LogRegistry& registry,
                                    const std::vector<TopicPartition>& names) {
  FileSystem& files = io.files();
  std::vector<LogDeletion> deletions;
  deletions.reserve(names.size());
  for (const TopicPartition& name : names) {
    LogDeletion& deletion = deletions.emplace_back(LogDeletion{name});
    deletion.status = rename_for_deletion(io, registry, deletion);
  }
  for (const std::unique_ptr<DataDir>& root : directories.roots())
    commit_deletions(files, directories, *root, deletions);
  for (const LogDeletion& deletion : deletions) {
    if (deletion.claimed) registry.end_delete(deletion.name, *deletion.claimed);
  }

  // The names are free again: a new log gets a directory of its own.
  std::vector<Status> results;
  results.reserve(names.size());
  std::vector<Shard*> shards;
  for (const LogDeletion& deletion : deletions) {
    results.push_back(deletion.status.ok()
                          ? remove_partition_directory(files, deletion.renamed.directory)
                          : deletion.status);
    if (!deletion.status.ok()) continue;
    Shard* const shard = &directories.shard_of(*deletion.renamed.root, deletion.name).shard();
    if (std::ranges::find(shards, shard) == shards.end()) shards.push_back(shard);
  }
  for (Shard* const shard : shards)
    static_cast<void>(shard->drain_callbacks());  // fails only inside a callback
  return results;
}

}  // namespace oncelog
