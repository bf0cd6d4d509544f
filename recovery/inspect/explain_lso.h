// What holds the last stable offset of a partition, and the marker that would release it.
//
// Works on what `load_read_only` gives of any broker's directory; changes nothing. A transaction
// hangs when its end never comes: its coordinator forgot it, or a write arrived after its marker
// and began another one that nobody knows of.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// A marker that ended an earlier transaction of a producer.
struct MarkerSeen {
  Offset offset = kNoOffset;
  ControlType type = ControlType::kAbort;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  TimestampMs timestamp = kNoTimestamp;
};

/// An open transaction as the log shows it. Compaction and a later log start may have taken some of
/// its batches; then counts are of what is left, and -1 stands for what is not known.
struct OpenTxnFacts {
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;  ///< the producer's now, which its marker needs
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  Sequence first_sequence = kNoSequence;
  Sequence last_sequence = kNoSequence;
  TimestampMs first_timestamp = kNoTimestamp;  ///< greatest of its first batch
  TimestampMs last_timestamp = kNoTimestamp;   ///< of the producer's last write: its age counts
  CoordinatorEpoch coordinator_epoch = 0;      ///< the lowest that a marker for it may have
  std::optional<MarkerSeen> marker_before;     ///< the producer's last one below `first_offset`

  /// Its first records are older than the marker before them: they were sent while the producer's
  /// earlier transaction was open, and arrived after its end. Nobody will end this one.
  bool is_late_write() const;
};

struct LsoExplanation {
  enum class Holder : std::uint8_t {
    kNothing,          ///< the last stable offset is the high watermark
    kOpenTransaction,  ///< `open.front()`
    kHighWatermark,    ///< a transaction that has ended, but its marker is not below it yet
  };
  Holder holder = Holder::kNothing;
  Offset log_start = 0;
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset log_end = 0;
  std::vector<OpenTxnFacts> open;  ///< by first offset
  Offset marker = kNoOffset;       ///< kHighWatermark: the marker that waits
  /// What read-committed readers do not get: from the last stable offset to the high watermark.
  std::int64_t held_records = 0;
  std::int64_t held_bytes = 0;
  /// Of these, records that no open transaction wrote.
  std::int64_t held_records_of_others = 0;
  /// The last stable offset after the marker for `open.front()`, once that is below the high
  /// watermark; -1 when nothing is open.
  Offset released_to = kNoOffset;
};

/// `high_watermark`: within the log. Errors are those of reading.
Result<LsoExplanation> explain_last_stable_offset(FileSystem& files, const LoadedLog& log,
                                                  Offset high_watermark);

}  // namespace oncelog
