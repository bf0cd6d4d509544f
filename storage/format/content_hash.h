// Identifies a producer's batch by its content, whichever way a leader has stored it.
//
// The hash covers the producer, its epoch, the sequence numbers, the transactional flag and the
// uncompressed records with the producer's timestamps. It does not cover the codec, the offsets,
// the leader epoch or the log append time. Sidecars store it, so it must not change.
//
// A replica and recovery do not decompress a batch only to hash it. They keep a *placeholder*
// instead, which names the producer epoch and the base sequence. It proves nothing about the
// records, so the log reads the batch if its hash is ever needed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>

#include "oncelog/record_batch.h"

namespace oncelog {

using ContentHash = std::uint64_t;
inline constexpr ContentHash kNoContentHash = 0;

/// Whether a producer could send this batch again. Not after compaction has removed a record.
inline bool is_retriable_batch(const BatchHeader& header) {
  return header.has_producer() && !header.is_control() && header.base_sequence >= 0 &&
         header.record_count > 0 && header.record_count - 1 == header.last_offset_delta;
}

/// `records` are uncompressed. kNoContentHash if the batch is not retriable or cannot be decoded.
ContentHash hash_content(const BatchHeader& header, std::span<const std::byte> records);
/// Decompresses the records first.
ContentHash hash_content(const RecordBatchView& batch, const DecompressLimits& limits);
/// Never decompresses: a compressed, retriable batch gets its placeholder.
ContentHash hash_or_placeholder(const RecordBatchView& batch);

ContentHash placeholder_of(const BatchHeader& header);
/// Also true for one hash in 65,536, which then differs from the `placeholder_of` its batch.
bool may_be_placeholder(ContentHash hash);

}  // namespace oncelog
