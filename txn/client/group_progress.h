// Compares a consumer's positions with its group's stored offsets. It selects the offsets that a
// commit has to write and those that the consumer stores by itself, and finds the commits of others
// that it must not replace. oncelog/consumer.h has the rules. A "start" here is the position where
// the consumer began, which is stored as the group's initial offset.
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
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/offset_store.h"

#include "storage/base/thread_annotations.h"
#include "txn/offsets/commit_watchers.h"
#include "txn/offsets/stored_offset.h"

namespace oncelog {

class GroupProgress {
 public:
  struct Position {
    GroupOffset next;
    Offset returned_end = kNoOffset;  ///< of the records that were returned since the start
  };
  /// A write of offsets, which may be empty. Pass it to `finish` once.
  struct Write {
    std::vector<GroupOffset> offsets;
    std::vector<std::size_t> partitions;  ///< of `offsets`
    std::vector<OffsetOrigin> origins;    ///< of `offsets`; empty in an application's commit
    CommitWatchers::Announcement announcement;
    TimestampMs time_ms = kNoTimestamp;
    std::uint64_t number = 0;
  };
  /// Where a rewind moves a partition.
  struct Resume {
    std::optional<GroupOffset> offset;  ///< empty: to its start
    bool is_from_another = false;       ///< it is another's commit, which the consumer had not used
  };
  /// What the consumer has read of a partition since it last sought or resumed.
  struct Reading {
    Offset start = kNoOffset;
    Offset returned_end = kNoOffset;
    Offset next = kNoOffset;
  };
  using Offsets = std::map<TopicPartition, StoredOffset>;

  /// `clock` is that of the store behind `offsets`.
  GroupProgress(std::shared_ptr<OffsetStore> offsets, std::string group, Clock& clock);
  GroupProgress(const GroupProgress&) = delete;
  GroupProgress& operator=(const GroupProgress&) = delete;
  ~GroupProgress();

  const std::string& group() const { return group_; }
  /// Lets producers find `input` by the consumer's partitions. Call it before `add`.
  void set_input(std::weak_ptr<SentInput> input) { watcher_.input = std::move(input); }
  /// Reads the group's offsets, without adopting them.
  Result<Offsets> load() const;
  std::vector<TopicPartition> partition_names() ONCELOG_EXCLUDES(mutex_);
  /// All offsets are -1 if the consumer does not have the partition.
  Reading reading_of(const TopicPartition& name) ONCELOG_EXCLUDES(mutex_);
  /// Returns the group's offsets. Call `set_start` for each new partition next. This and `reload`
  /// change nothing if they fail, as with kUnstableOffsetCommit.
  Result<Offsets> add(const std::vector<TopicPartition>& partitions) ONCELOG_EXCLUDES(mutex_);
  /// Has the start of a partition without a stored offset stored.
  void require_start(std::size_t partition) ONCELOG_EXCLUDES(mutex_);
  /// The consumer has all partitions that its topics have now.
  void on_subscribed() ONCELOG_EXCLUDES(mutex_);
  /// The application has begun to poll or to wait, so it has chosen its starts.
  void on_reading() ONCELOG_EXCLUDES(mutex_);
  /// Returns one element for each partition, and accepts all commits so far.
  Result<std::vector<Resume>> reload() ONCELOG_EXCLUDES(mutex_);
  /// The consumer has moved, other than by reading.
  void set_start(std::size_t partition, GroupOffset start) ONCELOG_EXCLUDES(mutex_);
  void set_position(std::size_t partition, Position position) ONCELOG_EXCLUDES(mutex_);
  /// The application chooses the partition's start. Call `set_start` next.
  void on_seek(std::size_t partition, const GroupOffset& target, Offset log_start)
      ONCELOG_EXCLUDES(mutex_);
  /// Whether a seek has lowered a start, and no write of `claim_unrequested` has stored that yet.
  bool has_unstored_start() ONCELOG_EXCLUDES(mutex_);
  /// The application got this position, and may pass it to `OffsetStore::commit`.
  void on_exported(std::size_t partition, Offset offset) ONCELOG_EXCLUDES(mutex_);

  Write write_offset(std::size_t partition, GroupOffset offset) ONCELOG_EXCLUDES(mutex_);
  /// The positions that differ from the stored ones, or whose stored ones are getting old.
  Write write_changed() ONCELOG_EXCLUDES(mutex_);
  /// As `write_changed`, for a transaction of `producer`. Fails with `commit_conflict` if any other
  /// writer has committed.
  Result<Write> claim_changed(CommitWatchers::Writer producer) ONCELOG_EXCLUDES(mutex_);
  /// The offsets that the consumer stores by itself, none of which passes a record: starts, and
  /// stored offsets that lack a fingerprint or the partition count. `with_advances` adds the
  /// advances past markers and aborted records, unless a returned record is uncommitted.
  Write claim_unrequested(bool with_advances) ONCELOG_EXCLUDES(mutex_);
  void finish(Write& write, bool is_stored) ONCELOG_EXCLUDES(mutex_);

 private:
  using Writers = CommitWatchers::Writers;
  struct Partition {
    Position position;
    GroupOffset start;                   // where the consumer last sought or resumed
    GroupOffset first;                   // the position when it was added
    bool is_sought = false;              // `start` is from a `seek` that no commit has followed
    bool needs_start = false;            // until an offset is stored that is not provisional
    std::int32_t partition_count = 0;    // of its topic, in a subscription
    std::optional<StoredOffset> stored;  // as this consumer last loaded or wrote it
    bool must_write = false;             // `stored` is old, or may be lost or replaced
    std::uint64_t writing = 0;           // the number of its last write, until that has finished
    bool is_writing_commit = false;      // the application has requested that write
    std::uint64_t reviewed = 0;          // the number of the last notice that `stored` reflects
    Writers movers;  // those who may have moved `stored` since the consumer resumed or committed
    Offset exported_max = kNoOffset;
    std::optional<GroupOffset> unstored_start;  // see `on_seek`

    /// Where the group would continue, as far as this consumer knows.
    Offset base() const { return stored ? stored->offset : first.offset; }
    bool has(OffsetKind kind) const { return stored && stored->origin.kind == kind; }
    bool continues(const StoredOffset& offset) const;
    bool is_committed() const;
    bool can_advance() const;
    bool is_incomplete(bool is_reading) const;
    StoredOffset unrequested(bool is_reading) const;
  };
  /// Another may have written the partition's offset.
  struct Notice {
    std::uint64_t number = 0;
    Writers writers;
  };
  using Indexes = std::set<std::size_t>;

  Status check_stable(const Offsets& offsets, const TopicPartition& name) const;
  void adopt(std::size_t index, const Offsets& offsets) ONCELOG_REQUIRES(mutex_);
  void classify(std::size_t index) ONCELOG_REQUIRES(mutex_);
  void take_notices() ONCELOG_REQUIRES(mutex_);
  Status review(Indexes indexes) ONCELOG_REQUIRES(mutex_);
  Status check_movers(CommitWatchers::Writer producer) ONCELOG_REQUIRES(mutex_);
  void find_outdated() ONCELOG_REQUIRES(mutex_);
  Write select(const Indexes& indexes) const ONCELOG_REQUIRES(mutex_);
  Write select_unrequested(bool with_advances) const ONCELOG_REQUIRES(mutex_);
  Write begin(Write write) ONCELOG_REQUIRES(mutex_);
  void on_stored(Write& write, std::size_t i) ONCELOG_REQUIRES(mutex_);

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
  bool is_reading_ ONCELOG_GUARDED_BY(mutex_) = false;
  /// No stored offset is older, except with `must_write`.
  TimestampMs oldest_ms_ ONCELOG_GUARDED_BY(mutex_) = kUnlimited;
  // Maintained by `classify`.
  Indexes changed_ ONCELOG_GUARDED_BY(mutex_);
  Indexes moved_ ONCELOG_GUARDED_BY(mutex_);
  Indexes incomplete_ ONCELOG_GUARDED_BY(mutex_);
  Indexes unstored_starts_ ONCELOG_GUARDED_BY(mutex_);
  Indexes idle_advances_ ONCELOG_GUARDED_BY(mutex_);
  Indexes with_uncommitted_records_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
