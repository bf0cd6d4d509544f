// Finds the position at which a read-only query starts to scan a segment.
//
// An index that is not in memory is searched in its file. Such a file has no checksum, and a
// running writer may have replaced it, so an entry is used only if the batch that it names agrees.
// THREADS  any; calls block.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/offset_index.h"
#include "index/time_index.h"
#include "recovery/plan/recover.h"
#include "storage/segment/log_walk.h"

namespace oncelog {

/// Borrows the file and the indexes.
struct IndexedSegment {
  File& log;
  Offset base_offset = 0;
  std::int64_t size = 0;                      ///< of its valid batches
  const OffsetIndex* offset_index = nullptr;  ///< null: use the file next to `log`
  const TimeIndex* time_index = nullptr;      ///< likewise
};

IndexedSegment indexed_segment(File& log, const LoadedSegment& segment);

/// The first record that reaches both values.
struct SeekTarget {
  Offset offset = 0;
  TimestampMs timestamp = kNoTimestamp;
};

/// The position of a batch at or before the one that holds the target. It is 0 if the indexes are
/// missing, invalid or unreadable.
std::int64_t find_position(FileSystem& files, const IndexedSegment& segment,
                           const SeekTarget& target);

/// The last entry of the time index whose timestamp is below `timestamp`. It is not checked.
std::optional<TimeIndexEntry> find_time_entry(FileSystem& files, const IndexedSegment& segment,
                                              TimestampMs timestamp);

/// A scan of unknown length begins with small reads, which grow with the bytes that it has passed.
inline std::size_t growing_chunk_bytes(std::int64_t passed_bytes) {
  return static_cast<std::size_t>(std::clamp<std::int64_t>(passed_bytes, 8 << 10, 1 << 20));
}

/// A walk that starts close before `options.from`. Errors: I/O errors.
Result<LogWalk> start_walk(FileSystem& files, const LoadedLog& log, LogWalk::Options options);

}  // namespace oncelog
