// Why a partition's last stable offset (LSO) is below its high watermark, and which transaction
// marker would advance it. Returned by PartitionInspector::explain_lso (oncelog/inspect.h).
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/types.h"

namespace oncelog {

/// A COMMIT or ABORT marker stored in the log.
struct TxnMarkerInfo {
  Offset offset = kNoOffset;
  ControlType type = ControlType::kAbort;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  TimestampMs timestamp = kNoTimestamp;
};

/// An open transaction. If some of its batches were deleted, the counts cover the remaining ones
/// and unknown values are -1.
struct OpenTxnDetails {
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;  ///< the current epoch, which a marker needs
  Offset first_offset = kNoOffset;
  Offset last_offset = kNoOffset;
  std::int64_t batches = 0;
  std::int64_t records = 0;
  std::int64_t bytes = 0;
  Sequence first_sequence = kNoSequence;
  Sequence last_sequence = kNoSequence;
  TimestampMs first_timestamp = kNoTimestamp;  ///< maximum timestamp of its first batch
  TimestampMs last_timestamp = kNoTimestamp;   ///< timestamp of the producer's last write
  CoordinatorEpoch coordinator_epoch = 0;      ///< the lowest epoch that a marker may have
  std::optional<TxnMarkerInfo> marker_before;  ///< the producer's last marker before it

  /// Whether it appears to have been opened by a write that arrived after the previous
  /// transaction's marker. The coordinator never ends such a transaction. This is a heuristic:
  /// producers that set old record timestamps trigger it too, so use it only to explain a
  /// transaction that oncelog/transaction_log.h reports as hanging.
  bool is_late_write() const;
};

struct LsoExplanation {
  enum class Holder : std::uint8_t {
    kNothing,          ///< the LSO equals the high watermark
    kOpenTransaction,  ///< `open.front()`
    kHighWatermark,    ///< a completed transaction whose marker is not yet below the high watermark
  };
  Holder holder = Holder::kNothing;
  Offset log_start = 0;
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset log_end = 0;
  std::vector<OpenTxnDetails> open;  ///< sorted by first offset
  Offset marker = kNoOffset;         ///< with kHighWatermark, the offset of that marker
  /// Data from the LSO to the high watermark, which read_committed consumers cannot read yet.
  std::int64_t held_records = 0;
  std::int64_t held_bytes = 0;
  std::int64_t held_records_of_others = 0;  ///< held records outside any open transaction
  /// The LSO once a marker for `open.front()` is below the high watermark; -1 if none is open.
  Offset released_to = kNoOffset;
};

}  // namespace oncelog
