// oncelog.index-delta: the entries of the active segment's offset and time indexes that their files
// lack. Each checkpoint appends one record, so its cost does not depend on the size of the indexes.
//
// The index files themselves are only replaced, because a torn append could leave zeros, which
// recovery takes for Kafka's preallocation.
//
// INVARIANTS  Records are used only if one has the header chain of the sidecar's checkpoint. A
// torn, outdated or missing file therefore costs a scan of the segment's headers, and nothing else.
// FORMAT  docs/internals/file-formats.md#index-delta
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "index/offset_index.h"
#include "index/sidecar.h"
#include "index/time_index.h"

namespace oncelog {

inline constexpr std::string_view kIndexDeltaFile = "oncelog.index-delta";

/// The leading entries of a segment's indexes that are stored, in their files or in the delta.
struct StoredIndexes {
  Offset base_offset = kNoOffset;
  std::size_t offset_entries = 0;
  std::size_t time_entries = 0;
  std::int64_t delta_bytes = 0;  ///< the position of the next record
  std::uint64_t delta_hash = 0;  ///< the checksum of the record before it
};

/// Returns the record to write at `stored.delta_bytes`, and advances `stored` past it. It is empty
/// if the index files suffice. REQUIRES: all arguments describe the same segment.
std::vector<std::byte> encode_index_delta(const OffsetIndex& offsets, const TimeIndex& times,
                                          const SidecarSegment& checkpoint, StoredIndexes& stored);

/// The contents of a segment's .index and .timeindex.
struct IndexBytes {
  std::vector<std::byte> offsets;
  std::vector<std::byte> times;
};

/// Extends `indexes` with the records up to that of `checkpoint`. Returns nothing if they do not
/// lead there; `indexes` must then be discarded.
std::optional<StoredIndexes> apply_index_delta(std::span<const std::byte> delta,
                                               const SidecarSegment& checkpoint,
                                               IndexBytes& indexes);

}  // namespace oncelog
