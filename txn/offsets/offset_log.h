// One partition of __consumer_offsets, and the table of its committed offsets.
//
// The table changes only by reading the log up to its high watermark, on demand. So one code path
// handles the store's own commits, a coordinator's markers, crash recovery and logs that Kafka
// wrote.
//
// The table is rebuilt whenever the log loses records. Truncation reuses offsets, and compaction
// can remove a marker or tombstone that the table has not read yet, although it holds the records
// that the marker or tombstone applies to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/log.h"

#include "txn/log/log_core.h"
#include "txn/offsets/offset_table.h"

namespace oncelog {

/// THREADS  any thread.
class OffsetLog {
 public:
  OffsetLog(std::shared_ptr<LogCore> core, std::shared_ptr<StoreCore> store)
      : core_(core), log_(std::move(core), std::move(store)) {}

  Log& log() { return log_; }
  const std::shared_ptr<LogCore>& core() const { return core_; }
  /// Catches up with the log and calls `visit` with the table, which is locked during the call.
  Status with_table(const std::function<void(const OffsetTable&)>& visit);

  using Keys = std::vector<std::pair<std::string, TopicPartition>>;
  using IsCommitting = std::function<bool(const std::string& group)>;
  /// Catches up with the log, appends tombstones for the keys that `choose` returns, and returns
  /// their number. Only a group for which `IsCommitting` is true can commit between the two steps.
  Result<std::size_t> remove(
      const std::function<Keys(const OffsetTable&, const IsCommitting&)>& choose,
      TimestampMs now_ms);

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
    /// `owner` keeps `log` alive.
    Committing(std::shared_ptr<void> owner, OffsetLog& log, std::string group);
    Committing(const Committing&) = delete;
    Committing& operator=(const Committing&) = delete;
    ~Committing();

   private:
    const std::shared_ptr<void> owner_;
    OffsetLog& log_;
    const std::string group_;
  };

 private:
  Status catch_up();
  void reset_table();
  void forget_unread_below(Offset end);
  Status append_tombstones(const Keys& keys, TimestampMs now_ms);

  const std::shared_ptr<LogCore> core_;
  Log log_;
  std::mutex mutex_;
  OffsetTable table_;             // guarded by mutex_
  Offset next_ = 0;               // guarded by mutex_: the next offset to read
  std::uint64_t generation_ = 0;  // guarded by mutex_: log generation the table was read from
  Status corruption_;             // guarded by mutex_
  FetchBuffer buffer_;            // guarded by mutex_
  std::vector<Unread> unread_;    // guarded by mutex_
  std::map<std::string, std::size_t> committing_;  // guarded by mutex_
};

}  // namespace oncelog
