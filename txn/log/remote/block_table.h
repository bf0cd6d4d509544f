// The `.blocks` object of an uploaded segment: where its blocks are, and its aborted transactions.
//
// FORMAT  docs/internals/file-formats.md#the-bucket
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// Consecutive whole batches.
struct RemoteBlock {
  Offset first_offset = 0;
  std::int64_t position = 0;
  std::int64_t bytes = 0;
  TimestampMs largest_timestamp = kNoTimestamp;
  std::uint64_t hash = 0;  ///< XXH3
  friend bool operator==(const RemoteBlock&, const RemoteBlock&) = default;
};

struct BlockTable {
  std::vector<RemoteBlock> blocks;  ///< at least one
  /// Every aborted transaction that overlaps the segment, wherever its marker is, by first offset.
  /// So a read_committed fetch needs no later segment, and a restore can write the missing markers.
  std::vector<AbortedRange> aborted;

  /// The index of the last block that begins at or below `offset`, or else 0.
  std::size_t find(Offset offset) const;
  std::int64_t memory_bytes() const;
};

std::vector<std::byte> encode_block_table(const BlockTable& table);
/// Errors: kDamaged with the byte position.
Result<BlockTable> decode_block_table(std::span<const std::byte> bytes);

}  // namespace oncelog
