// The values that metrics report for one log.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "oncelog/types.h"

namespace oncelog {

/// The current values for one log.
struct LogGauges {
  TopicPartition name;
  Offset log_start = 0;
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset durable_end = 0;
  Offset log_end = 0;
  std::int64_t segments = 0;
  std::int64_t bytes = 0;  ///< of its .log files
  std::int64_t producers = 0;
  std::uint64_t producers_evicted = 0;  ///< before they expired, since the last load
  std::int64_t open_txns = 0;
  /// When the oldest open transaction began; -1 if there is none.
  TimestampMs oldest_txn_ms = kNoTimestamp;
  std::int64_t compaction_debt_bytes = 0;  ///< in segments that the next pass would clean
  bool is_damaged = false;                 ///< read-only because durable data is corrupt
  bool is_failed = false;                  ///< offline until it is reopened
  std::int64_t corrupt_reads = 0;          ///< since it was opened
  std::int64_t lost_offsets = 0;           ///< in recorded losses
  Offset local_start = 0;
  Offset remote_end = kNoOffset;  ///< -1 without tiered storage
  std::int64_t remote_bytes = 0;
  std::int64_t unuploaded_bytes = 0;  ///< of the sealed segments, on a leader that uploads
  bool has_diverged = false;
  std::int64_t unsaved_bytes = 0;  ///< in its segment files, that recovery would scan
  std::map<std::string_view, std::int64_t> maintenance_failures = {};  ///< consecutive, by task
};

}  // namespace oncelog
