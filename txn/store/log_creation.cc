// The steps of creating partition directories.
#include "txn/store/log_creation.h"

#include <algorithm>
#include <bit>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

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

/// The name depends only on the log, the clock and the disk, so that a simulated run repeats
/// exactly.
Result<std::string> make_staging_directory(Io& io, const NewDirectory& first) {
  const TopicPartition staging{"__oncelog_new", 0};
  std::string seed = to_string(first.name);
  seed += std::to_string(io.clock().monotonic_ns());
  for (;; seed += '+') {
    const Hash128 hash = xxh3_128(std::as_bytes(std::span(seed)));
    const Uuid id{std::bit_cast<decltype(Uuid::bytes)>(hash)};
    std::string path = first.data_dir->path() + '/' +
                       marked_directory_name(staging, DirectoryState::kDeleting, hex_of(id));
    const Status made = io.files().make_directory(path);
    if (made.ok()) return path;
    if (made.error().code != ErrorCode::kAlreadyExists) return made.error();
  }
}

Status stage_new_directory(FileSystem& files, bool shares_syncs, const NewDirectory& directory) {
  const std::string& path = directory.path;
  ONCELOG_TRY(files.make_directory(path));
  for (const std::string& name : {std::string(kLeaderEpochFile), file_name(FileKind::kLog, 0)})
    ONCELOG_TRY(files.open(path + '/' + name, OpenMode::kCreateExclusive).status());
  if (directory.awaits_bucket) ONCELOG_TRY(mark_unconfirmed(files, path));
  if (!directory.settings.empty()) {
    ONCELOG_TRY(write_file(files, path + '/' + std::string(kSettingsFile), directory.settings,
                           !shares_syncs));
  }
  Sidecar empty;
  empty.active.unsynced_bytes_max = directory.unsynced_bytes_max;
  ONCELOG_TRY(write_file(files, path + '/' + std::string(kSidecarFile), encode_sidecar(empty),
                         !shares_syncs));
  const std::string metadata = encode_partition_metadata(directory.topic_id);
  ONCELOG_TRY(write_file(files, path + '/' + std::string(kPartitionMetadataFile),
                         std::as_bytes(std::span(metadata)), !shares_syncs));
  return shares_syncs ? Status() : files.sync_directory(path);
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

/// The checkpoint files can still list an earlier log of the same name.
void erase_predecessors(DataDir& data_dir, const NewDirectories& directories) {
  NewDirectories waiting;
  for (NewDirectory* const directory : directories) {
    const bool was_listed = data_dir.lists(directory->name);
    data_dir.erase(directory->name);
    if (was_listed || data_dir.may_store_erased(directory->name) ||
        !data_dir.defers_checkpoints() || directory->is_replica || directory->is_tiered)
      waiting.push_back(directory);
  }
  if (!waiting.empty() && data_dir.dirty()) advance_all(waiting, data_dir.write());
}

/// Makes the contents durable below `staging`. REQUIRES: all are in its data directory.
void stage_together(Io& io, SharedSync& shared, const std::string& staging,
                    const NewDirectories& directories) {
  const DataDir& data_dir = *directories.front()->data_dir;
  std::optional<SharedSync::Batch> batch;
  if (SharedSync::is_worthwhile(directories.size()))
    batch = shared.begin(data_dir.path(), data_dir.device());
  // The scheduler waits for the writeback of each file, which keeps the kernel from merging them.
  // That is worthwhile only if there are enough of them to delay commits.
  constexpr std::size_t kUnscheduledLogsMax = 128;
  std::size_t staged = 0;
  advance_each(directories, [&](NewDirectory& one) {
    one.path = staging + '/' + std::string(kTempPrefix) + std::to_string(staged++);
    ScheduledFiles files(io.files(), IoClass::kCreation);
    if (batch && directories.size() <= kUnscheduledLogsMax) files.bypass();
    return stage_new_directory(files, batch.has_value(), one);
  });
  if (batch) advance_all(directories, shared.sync(*batch));
}

void place_durably(FileSystem& files, const NewDirectories& directories) {
  for (const NewDirectories& group : by_data_dir(directories)) {
    const DataDir& data_dir = *group.front()->data_dir;
    const std::string staging = group.front()->path.substr(0, group.front()->path.rfind('/'));
    advance_each(group,
                 [&](NewDirectory& one) { return place_new_directory(files, data_dir, one); });
    // On ext4 without a journal, fsck would otherwise keep the old name and remove the new one.
    advance_all(group, files.sync_directory(staging));
    advance_all(group, files.sync_directory(data_dir.path()));
  }
}

void create_together(Io& io, SharedSync& shared,
                     const std::vector<std::vector<NewDirectory>*>& callers) {
  NewDirectories all;
  NewDirectories first;
  NewDirectories rest;
  std::map<const NewDirectory*, const NewDirectory*> highest_for;
  for (std::vector<NewDirectory>* const directories : callers) {
    std::map<std::pair<std::size_t, std::string_view>, const NewDirectory*> highest_of;
    for (const NewDirectory& one : *directories) {
      const NewDirectory*& highest = highest_of[{one.call, one.name.topic}];
      if (highest == nullptr || highest->name.partition < one.name.partition) highest = &one;
    }
    for (NewDirectory& one : *directories) {
      const NewDirectory* const highest = highest_for[&one] =
          highest_of[{one.call, one.name.topic}];
      all.push_back(&one);
      (highest == &one ? first : rest).push_back(&one);
    }
  }

  std::vector<std::string> stagings;
  for (const NewDirectories& group : by_data_dir(all)) {
    erase_predecessors(*group.front()->data_dir, group);
    const Result<std::string> staging = make_staging_directory(io, *group.front());
    advance_all(group, staging.status());
    if (staging.ok()) stage_together(io, shared, stagings.emplace_back(*staging), group);
  }
  place_durably(io.files(), first);
  advance_each(rest, [&](const NewDirectory& one) {
    return one.is_replica ? Status() : highest_for.at(&one)->status;
  });
  place_durably(io.files(), rest);

  // After a failure, the next startup removes it.
  for (const std::string& staging : stagings)
    static_cast<void>(remove_partition_directory(io.files(), staging));
}

}  // namespace

/// With several data directories, one that stalls would delay the callers of the others.
bool DirectoryCreator::can_share(const std::vector<NewDirectory>& directories) const {
  if (!io_.has_threads() || directories.empty() || SharedSync::is_worthwhile(directories.size()))
    return false;
  const DataDir* const data_dir = directories.front().data_dir;
  return data_dir != nullptr && data_dir->defers_checkpoints() &&
         shared_.begin(data_dir->path(), data_dir->device()).has_value();
}

std::vector<DirectoryCreator::Caller*> DirectoryCreator::wait_for_turn(Caller& caller) {
  constexpr std::size_t kAloneMax = 4;
  MutexLock lock(mutex_);
  waiting_.push_back(&caller);
  for (; !caller.is_done; lock.wait(changed_)) {
    if (caller.is_taken || is_group_running_) continue;
    std::size_t count = 0;
    for (const Caller* const one : waiting_)
      count += one->directories->size();
    if (SharedSync::is_worthwhile(count)) {
      is_group_running_ = true;
      for (Caller* const one : waiting_)
        one->is_taken = true;
      return std::exchange(waiting_, {});
    }
    if (running_alone_ < kAloneMax) {
      ++running_alone_;
      std::erase(waiting_, &caller);
      return {&caller};
    }
  }
  return {};
}

void DirectoryCreator::create(std::vector<NewDirectory>& directories) {
  if (!can_share(directories)) return create_together(io_, shared_, {&directories});
  Caller caller{&directories};
  const std::vector<Caller*> served = wait_for_turn(caller);
  if (served.empty()) return;
  std::vector<std::vector<NewDirectory>*> lists;
  lists.reserve(served.size());
  for (const Caller* const one : served)
    lists.push_back(one->directories);
  create_together(io_, shared_, lists);
  const MutexLock lock(mutex_);
  if (caller.is_taken) {
    is_group_running_ = false;
  } else {
    --running_alone_;
  }
  for (Caller* const one : served)
    one->is_done = true;
  changed_.notify_all();
}

}  // namespace oncelog
