// Validates an append before any lock is taken: framing, CRC, records, timestamps and codec.
//
// Stricter than Kafka only where Kafka stores data that breaks readers or fencing: record offset
// deltas must be 0, 1, 2, ...; lengths must not be below -1; a producer id needs an epoch; and the
// batch must be within DecompressLimits.
#pragma once

#include <cstdint>
#include <optional>

#include "oncelog/buffer.h"
#include "oncelog/control_record.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/short_vector.h"
#include "storage/format/content_hash.h"

namespace oncelog {

struct ValidationRules {
  AppendOrigin origin = AppendOrigin::kClient;
  /// The largest batch as stored. Not checked for replicas.
  std::int64_t message_bytes_max = 1048588;
  /// Largest append as a whole, for every origin.
  std::int64_t segment_bytes_max = kSegmentBytesMax;
  bool compacted = false;  ///< every record needs a key; not checked for replicas
  /// The codec to store with; nullopt keeps the producer's. Control batches are never recompressed.
  std::optional<Codec> target_codec = std::nullopt;
  int compression_level = 0;  ///< for recompression; 0 is the codec's default
  TimestampType timestamp_type = TimestampType::kCreateTime;
  TimestampMs now_ms = 0;
  /// How far a client's timestamps may be before and after `now_ms`; for kCreateTime only.
  std::int64_t timestamp_before_max_ms = INT64_MAX;
  std::int64_t timestamp_after_max_ms = 3600000;
  DecompressLimits limits = {};
  bool hashes_content = false;
};

struct ValidatedBatch {
  BatchHeader header;
  /// Unset for data batches, other control types and empty control batches.
  std::optional<EndTxnMarker> marker;
  /// With `hashes_content`. A replica's compressed batch has a placeholder instead.
  ContentHash content_hash = kNoContentHash;
};

struct ValidatedAppend {
  ShortVector<ValidatedBatch> batches;
  TimestampMs max_timestamp = kNoTimestamp;    ///< over all batches
  TimestampMs log_append_time = kNoTimestamp;  ///< `now_ms`, if the append was stamped with it
};

/// Validates `bytes`, converts them to their stored form except for base offsets and leader epochs,
/// and describes them in `out`, which must be new. An incomplete batch at the end is dropped.
///
/// Clients and coordinators append exactly one v2 batch. A wrong timestamp type or maximum
/// timestamp is corrected in place, and only then is the CRC recomputed. A different target codec
/// produces a new batch. Only coordinators may append a control batch, which must hold one
/// well-formed transaction marker.
/// Replicas append zero or more batches, which are stored unchanged. Offsets must increase, and the
/// records of an uncompressed batch must match its header.
///
/// Errors:
/// - kCorruptBatch: invalid size, magic, CRC or compression.
/// - kInvalidRecord: invalid structure, counts, number of batches, producer fields or control
///   record; a null key; or legacy magic from a client.
/// - kInvalidTimestamp: takes precedence over a null key.
/// - kMessageTooLarge, kRecordListTooLarge: a batch or the append exceeds its limit.
/// - kUnsupportedCompression: unknown codec.
/// - kUnsupportedFormat: legacy magic from another origin.
/// - kOffsetsOutOfOrder: a replica's offsets do not increase.
///
/// THREADS  Any. The bytes are modified in place, so the buffer must not be shared.
Status validate_append(Buffer& bytes, const ValidationRules& rules, ValidatedAppend& out);

/// Whether `validate_append` may take much longer than a handoff to another thread.
bool is_costly_to_validate(std::span<const std::byte> bytes, const ValidationRules& rules);

}  // namespace oncelog
