// One log of committed offsets and the table of what it says.
//
// The table is only ever made by reading the log on, up to its high watermark, when somebody asks.
// So there is one way to know what counts: for a commit of our own, for a marker that a coordinator
// wrote, after a crash, and in a log that Kafka wrote.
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
  /// Reads the log on and calls `look` with the table, which does not change meanwhile.
  Status look(const std::function<void(const OffsetTable&)>& look);

  using Keys = std::vector<std::pair<std::string, TopicPartition>>;
  /// Reads the log on and removes what `choose` names; returns how many. No commit gets between the
  /// choice and the removal, but for those of groups that `is_committing` names.
  using IsCommitting = std::function<bool(const std::string& group)>;
  Result<std::size_t> remove(
      const std::function<Keys(const OffsetTable&, const IsCommitting&)>& choose,
      TimestampMs now_ms);

  /// Says that a commit of the group is on its way, from before it is sent until it is answered.
  class Committing {
   public:
    /// `owner` keeps the log.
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
  Status read_on();
  void reset_table();
  Status append_removals(const Keys& keys, TimestampMs now_ms);

  const std::shared_ptr<LogCore> core_;
  Log log_;
  std::mutex mutex_;
  OffsetTable table_;             // guarded by mutex_
  Offset next_ = 0;               // guarded by mutex_: what is below is in the table
  std::uint64_t generation_ = 0;  // guarded by mutex_: log generation the table was read from
  Status damage_;                 // guarded by mutex_
  FetchBuffer buffer_;            // guarded by mutex_
  std::map<std::string, std::size_t> committing_;  // guarded by mutex_
};

}  // namespace oncelog
