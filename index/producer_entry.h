// The state of one producer, as stored in snapshots and the sidecar.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/types.h"

namespace oncelog {

/// The number of batches cached per producer. A retry of any of them is detected as a duplicate.
inline constexpr std::size_t kProducerBatchesMax = 5;

struct ProducerBatch {
  Sequence last_sequence = kNoSequence;
  Offset last_offset = kNoOffset;
  std::int32_t offset_delta = 0;  ///< last - first, for both offsets and sequences
  TimestampMs timestamp = kNoTimestamp;
  Offset first_offset() const { return last_offset - offset_delta; }
  Sequence first_sequence() const;  ///< -1 when the batch has none
  /// Whether the sequence steps back from `earlier`, a batch of the same epoch. A log accepts that
  /// from a client only after the producer has expired. A gap, as compaction leaves it, and the
  /// wrap at 2^31 are steps forward.
  bool restarts_after(const ProducerBatch& earlier) const;
  friend bool operator==(const ProducerBatch&, const ProducerBatch&) = default;
};

struct ProducerEntry {
  ProducerEpoch epoch = kNoProducerEpoch;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  TimestampMs last_timestamp = kNoTimestamp;
  Offset txn_first_offset = kNoOffset;  ///< -1 if no transaction is open
  std::uint8_t batch_count = 0;
  std::array<ProducerBatch, kProducerBatchesMax> batches{};  ///< oldest first, batch_count valid
  /// The log's clock at the last append. -1 if it is unknown, or while a transaction is open.
  TimestampMs last_append_ms = kNoTimestamp;
  /// The offset of the last batch with sequence 0 that has left the cache, or -1. No file stores
  /// it.
  Offset uncached_start = kNoOffset;

  bool has_open_txn() const { return txn_first_offset != kNoOffset; }
  std::span<const ProducerBatch> cached() const { return std::span(batches).first(batch_count); }
  Sequence last_sequence() const;        ///< -1 without batches
  void add(const ProducerBatch& batch);  ///< evicts the oldest batch if the cache is full
  /// Ignores slots beyond `batch_count`, and the last two fields, which no snapshot shows.
  friend bool operator==(const ProducerEntry& a, const ProducerEntry& b);
};

}  // namespace oncelog
