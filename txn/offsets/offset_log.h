// One partition of __consumer_offsets, and the table of its committed offsets.
//
// The table changes only by reading the log up to its high watermark, on demand. So one code path
// handles the store's own commits, a coordinator's markers, crash recovery and logs that Kafka
// wrote.
//
// A table that has reached the high watermark *follows* the log: each compaction pass lets it catch
// up first, so it is rebuilt only after a reload, a truncation or a deletion of records. Until
// then, and after it has failed to catch up, it also starts over after a compaction. That may have
// removed a marker or tombstone for records that the table already holds.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"

#include "txn/log/leader_log.h"
#include "txn/offsets/group_appender.h"
#include "txn/offsets/offset_table.h"
#include "txn/offsets/removal.h"
#include "txn/store/led_partitions.h"

namespace oncelog {

/// THREADS  any thread.
class OffsetLog final : public LedState {
 public:
  static std::shared_ptr<OffsetLog> create(const std::shared_ptr<LeaderLog>& leader,
                                           std::int32_t partition_count);
  OffsetLog(const std::shared_ptr<LeaderLog>& leader, std::int32_t partition_count)
      : LedState(leader), core_(leader->core()), partition_count_(partition_count) {}

  const std::shared_ptr<LogCore>& core() const { return core_; }
  /// Reads up to the high watermark. kInvalidArgument if a group belongs to another partition.
  Result<bool> read_more(Offset end) override;
  /// Catches up with the log and calls `visit` with the table, which is locked during the call.
  Status with_table(const std::function<void(const OffsetTable&)>& visit);

  GroupAppender& group_appender() { return *group_appender_; }

  using Keys = std::vector<std::pair<std::string, TopicPartition>>;
  struct Choose {
    std::function<Keys(const OffsetTable&)> keys;
    bool spares_committing = false;  ///< skips the groups that have a commit which the table lacks
  };
  /// Catches up with the log, and starts to append tombstones for the chosen keys. Commits continue
  /// meanwhile.
  Status remove(const Choose& choose, TimestampMs now_ms, const std::shared_ptr<Removal>& removal);
  /// How often `remove` has queued tombstones.
  std::uint64_t removals() const { return removals_; }
  /// Makes the unread commits visible, so that `remove` finds them. Blocks if there are any.
  Status sync_unread();

  /// Notes that `offset` is about to be written. A key belongs to a job from its first offset with
  /// a fingerprint until it is deleted. For such a key, this returns the partition count to store:
  /// `given` unless that is 0, or else the key's last one, or else `current`. Does not read the
  /// log.
  std::optional<std::int32_t> note_write(const std::string& group, const GroupOffset& offset,
                                         std::int32_t given, std::int32_t current);

  /// A transactional commit that was acknowledged before the table could read it.
  struct Unread {
    Keys keys;
    Offset end = 0;
    std::uint64_t loads = 0;  ///< `LogCore::loads` before its append
  };
  void add_unread(Unread commit);
  /// The partitions of a group's unread commits. Call it only from the function of `with_table`.
  std::vector<TopicPartition> unread_partitions(const std::string& group) const;

  /// Marks a group as committing, from before the append until its acknowledgement.
  class Committing {
   public:
    Committing(std::shared_ptr<OffsetLog> log, std::string group);
    Committing(const Committing&) = delete;
    Committing& operator=(const Committing&) = delete;
    ~Committing();

   private:
    const std::shared_ptr<OffsetLog> log_;
    const std::string group_;
  };

 private:
  Status catch_up();
  bool must_start_over(const OffsetSnapshot& now, std::uint64_t loads) const;
  void reset_table();
  void set_removing(bool is_removing);
  void forget_unread_below(Offset end);
  void append_tombstones(const Keys& keys, bool spares_committing, TimestampMs now_ms,
                         const std::shared_ptr<Removal>& removal);

  const std::shared_ptr<LogCore> core_;
  const std::int32_t partition_count_;
  const std::shared_ptr<GroupAppender> group_appender_ = std::make_shared<GroupAppender>();
  std::atomic<std::uint64_t> removals_{0};
  std::mutex mutex_;

  OffsetTable table_;           // guarded by mutex_
  Offset next_ = 0;             // guarded by mutex_: the next offset to read
  OffsetSnapshot seen_;         // guarded by mutex_: the log at the last read
  std::uint64_t loads_ = 0;     // guarded by mutex_: likewise
  bool is_following_ = false;   // guarded by mutex_
  Status corruption_;           // guarded by mutex_
  FetchBuffer buffer_;          // guarded by mutex_
  std::vector<Unread> unread_;  // guarded by mutex_

  // Shards and network loops take this one, so it is never held for long. Taken after `mutex_`.
  std::mutex commit_mutex_;
  std::map<Keys::value_type, std::int32_t> of_jobs_;  // guarded by commit_mutex_
  std::map<std::string, std::size_t> committing_;     // guarded by commit_mutex_
  bool is_removing_ = false;  // guarded by commit_mutex_: `committing_` keeps the counts of 0
};

}  // namespace oncelog
