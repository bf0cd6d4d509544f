// Compares a consumer's positions with its group's stored offsets. It selects the offsets that a
// commit has to write, and finds the commits of others that it must not replace.
//
// Partitions are numbered in the order of `add`. A commit costs what its changed partitions cost,
// and reads the offsets log only after another has committed one of the consumer's partitions.
//
// THREADS  any, because a producer and the callbacks of commits use it too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/offset_store.h"

#include "storage/base/thread_annotations.h"
#include "txn/offsets/commit_watchers.h"

namespace oncelog {

class GroupProgress {
 public:
  struct Position {
    GroupOffset next;
    Offset start = kNoOffset;         ///< where the consumer last sought or resumed
    Offset returned_end = kNoOffset;  ///< of the records that it has returned since
  };
  /// A commit, which may be empty. Pass it to `finish` once.
  struct Write {
    std::vector<GroupOffset> offsets;
    std::vector<std::size_t> partitions;  ///< of `offsets`
    CommitWatchers::Announcement announcement;
    TimestampMs time_ms = kNoTimestamp;
    std::uint64_t number = 0;
    bool is_requested = true;  ///< by the application
  };
  using Offsets = std::map<TopicPartition, GroupOffset>;

  /// `clock` is that of the store behind `offsets`.
  GroupProgress(std::shared_ptr<OffsetStore> offsets, std::string group, Clock& clock);
  GroupProgress(const GroupProgress&) = delete;
  GroupProgress& operator=(const GroupProgress&) = delete;
  ~GroupProgress();

  const std::string& group() const { return group_; }
  /// Returns the group's offsets. Call `set_position` for each new partition next. This and
  /// `reload` change nothing if they fail, as with kUnstableOffsetCommit.
  Result<Offsets> add(const std::vector<TopicPartition>& partitions) ONCELOG_EXCLUDES(mutex_);
  /// Returns the offsets to rewind to, and accepts all commits so far.
  Result<Offsets> reload() ONCELOG_EXCLUDES(mutex_);
  void set_position(std::size_t partition, Position position) ONCELOG_EXCLUDES(mutex_);
  void on_seek(std::size_t partition, Offset offset) ONCELOG_EXCLUDES(mutex_);
  /// The application got this position, and may commit it without the consumer.
  void on_exported(std::size_t partition, Offset offset) ONCELOG_EXCLUDES(mutex_);

  Write write_offset(std::size_t partition, GroupOffset offset) ONCELOG_EXCLUDES(mutex_);
  /// The positions that differ from the stored ones, or whose stored ones are getting old.
  Write write_changed() ONCELOG_EXCLUDES(mutex_);
  /// As `write_changed`, but fails with `commit_conflict` if another has committed.
  Result<Write> claim_changed() ONCELOG_EXCLUDES(mutex_);
  /// The first positions, and those that have advanced without a record for the application. Empty
  /// while a returned record is uncommitted. Never replaces another's commit.
  Write claim_idle_advances() ONCELOG_EXCLUDES(mutex_);
  void finish(Write& write, bool is_stored) ONCELOG_EXCLUDES(mutex_);

 private:
  struct Partition {
    Position position;
    Offset first = kNoOffset;           // the position when it was added
    std::optional<GroupOffset> stored;  // as this consumer last loaded or wrote it
    bool must_write = false;            // `stored` is old, or may be lost or replaced
    bool has_commit = false;            // other than by `claim_idle_advances`
    std::uint64_t writing = 0;          // the number of its last write, until that has finished
    // The offsets that the application may have stored itself since `stored`.
    std::optional<Offset> sought;
    std::optional<Offset> attempted;
    Offset exported_max = kNoOffset;

    /// Where the group would continue, as far as this consumer knows.
    Offset base() const { return stored ? stored->offset : first; }
    bool accepts(Offset offset, bool is_from_consumer) const;
  };
  /// Another may have committed the partition.
  struct Notice {
    std::uint64_t number = 0;
    bool is_from_consumer = false;
  };
  using Indexes = std::set<std::size_t>;

  Result<Offsets> load() const;
  Status check_stable(const Offsets& offsets, const TopicPartition& name) const;
  void adopt(std::size_t index, const Offsets& offsets) ONCELOG_REQUIRES(mutex_);
  void classify(std::size_t index) ONCELOG_REQUIRES(mutex_);
  void take_notices() ONCELOG_REQUIRES(mutex_);
  Status review_notices() ONCELOG_REQUIRES(mutex_);
  void find_outdated() ONCELOG_REQUIRES(mutex_);
  Write select(const Indexes& indexes) const ONCELOG_REQUIRES(mutex_);
  Write begin(Write write) ONCELOG_REQUIRES(mutex_);

  const std::shared_ptr<OffsetStore> offsets_;
  const std::string group_;
  Clock& clock_;
  CommitWatchers& watchers_;
  CommitWatchers::Watcher watcher_;

  Mutex mutex_;
  std::vector<Partition> partitions_ ONCELOG_GUARDED_BY(mutex_);
  std::map<TopicPartition, std::size_t> by_name_ ONCELOG_GUARDED_BY(mutex_);
  std::map<std::size_t, Notice> notices_ ONCELOG_GUARDED_BY(mutex_);
  std::uint64_t last_number_ ONCELOG_GUARDED_BY(mutex_) = 0;  // orders writes and notices
  std::optional<std::uint64_t> losses_ ONCELOG_GUARDED_BY(mutex_);
  /// No stored offset is older, except with `must_write`.
  TimestampMs oldest_ms_ ONCELOG_GUARDED_BY(mutex_) = kUnlimited;
  // Maintained by `classify`.
  Indexes changed_ ONCELOG_GUARDED_BY(mutex_);
  Indexes idle_advances_ ONCELOG_GUARDED_BY(mutex_);
  Indexes with_uncommitted_records_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
