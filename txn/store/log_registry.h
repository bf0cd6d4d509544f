// The logs of a store: where each is stored, whether it is open, and which operation claims it.
//
// INVARIANTS  A name is claimed by at most one open, move or deletion, from `begin_*` to `end_*`.
// THREADS  any thread. The mutex is never held across I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "oncelog/store.h"

#include "storage/base/thread_annotations.h"
#include "txn/datadir/partition_directory.h"
#include "txn/log/log_core.h"
#include "txn/shard/shard.h"
#include "txn/store/store_watcher.h"

namespace oncelog {

/// The state of a log name. An operation claims a copy, updates it and hands it back.
struct RegisteredLog {
  LogLocation location;
  std::shared_ptr<LogCore> core;  ///< null or closed: the log is not open
  /// Those of its last `core`, until it is open again. Fetch pages may still use their files.
  std::shared_ptr<const SegmentList> closed_segments = nullptr;
  bool was_closed_cleanly = false;  ///< that `core`
  bool is_damaged = false;          ///< at the last attempt to open it
  bool is_unclean = false;   ///< prevents the clean-shutdown marker unless `core` closes cleanly
  bool is_modified = false;  ///< by this store, so the marker found at startup does not apply
  /// Its deletion has begun and is not durable yet, so a crash may bring the log back. The name
  /// cannot be used before `resume_deletion` succeeds.
  bool is_deleting = false;
  bool has_unsynced_settings = false;  ///< an attempt to open it may have left them so

  /// It is in a data directory that could be read, and can be opened.
  bool is_stored() const { return location.data_dir != nullptr && !is_deleting; }
  /// It is in an absent data directory.
  bool is_offline() const { return location.data_dir == nullptr && !location.directory.empty(); }
  bool exists() const { return is_stored() || is_offline(); }
  /// False only if no crash and no returning disk can bring the log back.
  bool may_exist() const { return !location.directory.empty(); }
  bool is_open() const { return core != nullptr && !core->is_closed(); }
  std::string directory_id() const { return is_stored() ? location.data_dir->id() : ""; }
};

class LogRegistry {
 public:
  /// `shard` delivers notifications to the watcher.
  explicit LogRegistry(Shard& shard) : shard_(shard) {}

  void add(const std::map<TopicPartition, LogLocation>& found);
  void clear();

  /// Also claims a name without a log. kAlreadyExists if the log is open or claimed, or if it
  /// exists and `must_be_new`. An open log in a failed data directory gives that failure instead.
  Result<RegisteredLog> begin_open(const TopicPartition& name, bool must_be_new);
  void end_open(const TopicPartition& name, const RegisteredLog& log);
  /// kNotFound, kBusy, kNotOpen. The log remains visible to `find`.
  Result<RegisteredLog> begin_move(const TopicPartition& name);
  void end_move(const TopicPartition& name, const RegisteredLog& log);
  /// kNotFound, kBusy. Also claims a name whose deletion is unfinished.
  Result<RegisteredLog> begin_delete(const TopicPartition& name);
  void end_delete(const TopicPartition& name, const RegisteredLog& log);

  struct Presence {
    bool exists = false;            ///< see RegisteredLog::may_exist
    std::shared_ptr<LogCore> open;  ///< null if the log is not open
  };
  Presence find(const TopicPartition& name) const;
  /// One more than the highest partition that exists, open or not. kNotFound if there is none.
  Result<std::int32_t> partition_count(std::string_view topic) const;
  /// The logs that have been opened, sorted by name. Some may have been closed since.
  std::vector<std::shared_ptr<LogCore>> cores() const;
  /// Those of `cores` that the shard of the calling driver owns.
  std::vector<std::shared_ptr<LogCore>> cores_here() const;
  /// Those of `cores` that belong to `topic`.
  std::vector<std::shared_ptr<LogCore>> cores_of(std::string_view topic) const;
  /// Where the log is stored. The directory is empty if it does not exist.
  RegisteredLog describe(const TopicPartition& name) const;
  std::vector<LogSummary> summaries() const;
  std::map<const DataDir*, std::size_t> count_by_directory() const;
  std::vector<TopicPartition> unfinished_deletions() const;
  std::int64_t damaged_count() const;
  /// The directories that must not get a clean-shutdown marker. REQUIRES: all logs are closed.
  UncleanDirectories unclean_directories() const;

  /// Makes all logs verify transactions, and also notifies `observer` of those that are already
  /// open. Blocks. kAlreadyExists for a second observer.
  Status watch(const std::shared_ptr<StoreWatcher>& observer);
  void unwatch(const StoreWatcher& observer);
  std::shared_ptr<StoreWatcher> watcher() const;  ///< null if there is none

 private:
  enum class Claim : std::uint8_t { kNone, kOpen, kMove, kDelete };
  struct Entry {
    RegisteredLog log;
    Claim claim = Claim::kNone;
  };
  Result<Entry*> find_unclaimed(const TopicPartition& name) ONCELOG_REQUIRES(mutex_);
  void release(const TopicPartition& name, const RegisteredLog& log) ONCELOG_EXCLUDES(mutex_);
  void notify_deleted(const TopicPartition& name) ONCELOG_REQUIRES(mutex_);

  Shard& shard_;
  mutable Mutex mutex_;
  std::map<TopicPartition, Entry> entries_ ONCELOG_GUARDED_BY(mutex_);
  std::weak_ptr<StoreWatcher> watcher_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
