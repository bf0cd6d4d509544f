// The journal left by a crash, from its replay until its removal. The files of all shards of the
// data directory are treated as one journal.
//
// After the replay its entries are in the segments, but possibly only in the page cache. The store
// serves while the segments are synced; after another crash the journal is replayed again. If
// entries were set aside or a topic id is in doubt, everything is synced before the store opens.
//
// A log whose segment cannot be written or synced is offline until the store is reopened. The
// journal is then reduced to the entries of such logs, which releases all others.
//
// INVARIANTS  J5, J7: entries are removed only when they are durable in their segments. While the
// journal holds entries of a log, that log is not truncated and none of its segments is replaced.
// THREADS  any thread. `replay`, `abandon` and the functions that sync segments block.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/journal/journal_replay.h"
#include "storage/base/thread_annotations.h"

namespace oncelog {

class ReplayedJournal {
 public:
  ReplayedJournal(FileSystem& files, std::string directory)
      : files_(files), directory_(std::move(directory)) {}

  /// Replays the journal, if any. Call it once, before a log is opened. Success does not cover the
  /// logs in `failures`.
  Result<JournalReplay> replay(
      const std::function<CheckpointedState(const TopicPartition&)>& checkpointed_state_of,
      JournalReplayOptions options);
  bool exists() const { return exists_; }
  /// Whether another replay would write to the log.
  bool holds(const TopicPartition& name) const;
  /// The logs that could not be restored.
  std::map<TopicPartition, Error> failures() const;
  Status failure(const TopicPartition& name) const;
  /// Whether the log is known to be on the disk up to the end of its last entry.
  bool is_synced(const TopicPartition& name) const;

  /// Syncs the segments, or waits for the thread that does. An error fails the affected log.
  void sync_segments();
  /// Syncs the segments and removes the entries of all logs that have not failed. Returns only
  /// errors of the journal file, after which it can be repeated.
  Status sync_and_release_healthy_logs();
  /// Succeeds when the journal no longer holds this log.
  Status sync_and_release(const TopicPartition& name);
  /// Succeeds when the journal has been removed.
  Status sync_and_release_all();
  /// REQUIRES: the log has been durably deleted.
  void forget(const TopicPartition& name);
  /// Succeeds when the journal no longer holds a deleted log of this name.
  Status release_deleted(const TopicPartition& name);
  /// Stops syncing segments and keeps the journal for the next startup.
  void abandon();

 private:
  std::optional<TopicPartition> owner_of(const std::string& path) const;
  void sync_segment(File& segment);

  FileSystem& files_;
  const std::string directory_;
  std::atomic<bool> exists_{false};
  std::atomic<bool> is_abandoned_{false};
  std::atomic<bool> has_unsynced_{false};  // until every sync has returned
  bool is_complete_ = false;               // no entry was lost or set aside; set by `replay`
  Mutex io_mutex_;                         // held across I/O; taken before logs_mutex_
  std::vector<std::shared_ptr<File>> unsynced_ ONCELOG_GUARDED_BY(io_mutex_);
  std::vector<JournalNumber> journals_ ONCELOG_GUARDED_BY(io_mutex_);
  mutable Mutex logs_mutex_;
  std::size_t deleted_logs_ ONCELOG_GUARDED_BY(logs_mutex_) = 0;  // that still have entries
  /// The logs with entries in the journal, and whether restoring them has failed.
  std::map<TopicPartition, Status> held_ ONCELOG_GUARDED_BY(logs_mutex_);
};

}  // namespace oncelog
