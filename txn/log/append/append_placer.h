// Tracks the accepted end of the active segment, and decides when to roll and which batches get an
// index entry. It does no I/O, so appends can be accepted while earlier ones are being written.
//
// As in Kafka, a batch is indexed if strictly more than `index_interval_bytes` precede it since the
// last entry, and the time index reserves its last slot for the entry that a roll adds.
//
// THREADS  a value; the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>

#include "oncelog/batch_header.h"
#include "oncelog/io.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "txn/log/segment/log_segment.h"
#include "txn/log/settings/settings_rules.h"

namespace oncelog {

class AppendPlacer {
 public:
  AppendPlacer() = default;
  /// Continues at the end of a segment. `opened_ms` is the wall time at which it became active.
  AppendPlacer(const SidecarSegment& summary, const SegmentIndexes& indexes, TimestampMs opened_ms);

  struct Incoming {
    std::int64_t bytes = 0;
    Offset last_offset = 0;
    TimestampMs max_timestamp = kNoTimestamp;
  };
  /// Whether a new segment has to begin before `incoming` is placed.
  /// Reads the clock only for a segment whose first batch has no timestamp.
  bool roll_needed(const Incoming& incoming, const RollRules& rules, Clock& clock) const;

  /// Accounts for one batch. Returns true if it gets an offset index entry, in which case it may
  /// get a time index entry too.
  bool place(const BatchHeader& header, std::int64_t index_interval_bytes);

  Offset base_offset() const { return base_offset_; }
  std::int64_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  TimestampMs max_timestamp() const { return max_timestamp_; }

 private:
  Offset base_offset_ = 0;
  std::int64_t size_ = 0;
  std::int64_t bytes_since_index_ = 0;
  TimestampMs max_timestamp_ = kNoTimestamp;
  TimestampMs time_last_ = kNoTimestamp;
  TimestampMs first_timestamp_ = kNoTimestamp;  // the start of the time-based roll interval
  TimestampMs opened_ms_ = 0;
  std::size_t offset_entries_ = 0;
  std::size_t time_entries_ = 0;
  std::size_t offset_capacity_ = 0;
  std::size_t time_capacity_ = 0;
};

}  // namespace oncelog
