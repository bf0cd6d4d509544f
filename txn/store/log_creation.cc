// The steps of creating partition directories.
#include "txn/store/log_creation.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string_view>

#include "storage/base/assert.h"
#include "storage/base/xxh3.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/partition_directory.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/settings/settings_file.h"

namespace oncelog {
namespace {

/// Depends only on the log, the clock and the disk, so that a simulated run repeats exactly.
Result<std::string> unused_staging_path(Io& io, const DataDir& data_dir,
                                        const TopicPartition& name) {
  std::string seed = to_string(name);
  seed += std::to_string(io.clock().monotonic_ns());
  for (;; seed += '+') {
    const Hash128 hash = xxh3_128(std::as_bytes(std::span(seed)));
    const Uuid id{std::bit_cast<decltype(Uuid::bytes)>(hash)};
    std::string path =
        data_dir.path() + '/' + marked_directory_name(name, DirectoryState::kDeleting, hex_of(id));
    const Result<FileStat> found = io.files().stat(path);
    if (found.ok()) continue;
    if (found.error().code != ErrorCode::kNotFound) return found.error();
    return path;
  }
}

Status stage_new_directory(Io& io, const DataDir& data_dir, bool shares_syncs,
                           NewDirectory& directory) {
  ScheduledFiles files(io.files(), IoClass::kCreation);
  ONCELOG_TRY_ASSIGN(const std::string path, unused_staging_path(io, data_dir, directory.name));
  ONCELOG_TRY(files.make_directory(path));
  directory.path = path;
  for (const std::string& empty : {std::string(kLeaderEpochFile), file_name(FileKind::kLog, 0)})
    ONCELOG_TRY(files.open(path + '/' + empty, OpenMode::kCreateExclusive).status());
  if (directory.awaits_bucket) ONCELOG_TRY(mark_unconfirmed(files, path));
  if (!directory.settings.empty()) {
    ONCELOG_TRY(write_file(files, path + '/' + std::string(kSettingsFile), directory.settings,
                           !shares_syncs));
  }
  // Kafka loads a `-delete` directory before removing it, so even here the file must not be torn.
  const std::string name(kPartitionMetadataFile);
  const std::string text = encode_partition_metadata(directory.topic_id);
  const auto bytes = std::as_bytes(std::span(text));
  return shares_syncs ? prepare_file(files, path, name, bytes)
                      : replace_file(files, path, name, bytes);
}

Status place_new_directory(FileSystem& files, const DataDir& data_dir, NewDirectory& directory) {
  ONCELOG_ASSERT(!directory.path.empty() && !directory.is_placed);
  const std::string path = data_dir.path() + '/' + to_string(directory.name);
  ONCELOG_TRY(files.rename(directory.path, path));
  directory.path = path;
  directory.is_placed = true;
  return {};
}

using NewDirectories = std::vector<NewDirectory*>;

/// Runs `step` for each directory that has not failed.
void advance_each(const NewDirectories& directories,
                  const std::function<Status(NewDirectory&)>& step) {
  for (NewDirectory* const directory : directories) {
    if (directory->status.ok()) directory->status = step(*directory);
  }
}

void advance_all(const NewDirectories& directories, const Status& status) {
  advance_each(directories, [&](const NewDirectory&) { return status; });
}

/// Groups those that have not failed by data directory, in an order that a simulated run repeats.
std::vector<NewDirectories> by_data_dir(const NewDirectories& directories) {
  std::vector<NewDirectories> groups;
  for (NewDirectory* const directory : directories) {
    if (!directory->status.ok()) continue;
    const auto group = std::ranges::find(
        groups, directory->data_dir, [](const NewDirectories& one) { return one[0]->data_dir; });
    (group == groups.end() ? groups.emplace_back() : *group).push_back(directory);
  }
  return groups;
}

/// Makes the contents durable under temporary names. REQUIRES: all are in one data directory.
void stage_together(Io& io, SharedSync& shared, const NewDirectories& directories) {
  DataDir& data_dir = *directories.front()->data_dir;
  // Checkpoints may remain of an earlier log of the same name that was not deleted completely.
  for (const NewDirectory* const directory : directories)
    data_dir.erase(directory->name);
  if (data_dir.dirty()) advance_all(directories, data_dir.write());

  std::optional<SharedSync::Batch> batch;
  if (SharedSync::is_worthwhile(directories.size()))
    batch = shared.begin(data_dir.path(), data_dir.device());
  advance_each(directories, [&](NewDirectory& one) {
    return stage_new_directory(io, data_dir, batch.has_value(), one);
  });
  if (!batch) return;
  advance_all(directories, shared.sync(*batch));
  advance_each(directories, [&](const NewDirectory& one) {
    return place_file(io.files(), one.path, std::string(kPartitionMetadataFile));
  });
  advance_all(directories, shared.sync(*batch));
}

void place_durably(FileSystem& files, const NewDirectories& directories) {
  for (const NewDirectories& group : by_data_dir(directories)) {
    const DataDir& data_dir = *group.front()->data_dir;
    advance_each(group,
                 [&](NewDirectory& one) { return place_new_directory(files, data_dir, one); });
    advance_all(group, files.sync_directory(data_dir.path()));
  }
}

}  // namespace

void create_partition_directories(Io& io, SharedSync& shared,
                                  std::vector<NewDirectory>& directories) {
  NewDirectories all;
  std::map<std::string_view, const NewDirectory*> highest_of;
  for (NewDirectory& directory : directories) {
    all.push_back(&directory);
    const NewDirectory*& highest = highest_of[directory.name.topic];
    if (highest == nullptr || highest->name.partition < directory.name.partition)
      highest = &directory;
  }
  NewDirectories first;
  NewDirectories rest;
  for (NewDirectory* const directory : all)
    (highest_of.at(directory->name.topic) == directory ? first : rest).push_back(directory);

  for (const NewDirectories& group : by_data_dir(all))
    stage_together(io, shared, group);
  place_durably(io.files(), first);
  advance_each(rest, [&](const NewDirectory& one) {
    return one.is_replica ? Status() : highest_of.at(one.name.topic)->status;
  });
  place_durably(io.files(), rest);

  for (const NewDirectory& directory : directories) {
    if (directory.is_placed || directory.path.empty()) continue;
    // After a failure, the next startup removes it.
    static_cast<void>(remove_partition_directory(io.files(), directory.path));
  }
}

}  // namespace oncelog
