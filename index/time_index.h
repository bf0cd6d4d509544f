// The time index of one segment, which maps a timestamp to the offset where a search for it starts.
//
// FORMAT  12-byte entries: int64 timestamp, int32 relative offset. All records with a greater
// timestamp come after that offset. Timestamps strictly increase and offsets never decrease. The
// last entry of a sealed segment holds its largest timestamp.
// THREADS  One writer, any number of readers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/append_only_array.h"

namespace oncelog {

inline constexpr std::size_t kTimeIndexEntryBytes = 12;

struct TimeIndexEntry {
  TimestampMs timestamp = kNoTimestamp;
  Offset offset = 0;  ///< absolute: last offset of the batch that has the timestamp
  friend bool operator==(const TimeIndexEntry&, const TimeIndexEntry&) = default;
};

class TimeIndex {
 public:
  /// `capacity_bytes` is segment.index.bytes; rounded down to whole entries.
  TimeIndex(Offset base_offset, std::int64_t capacity_bytes);

  Offset base_offset() const { return base_offset_; }
  std::size_t size() const { return entries_.size(); }
  std::size_t memory_bytes() const { return sizeof(*this) + entries_.memory_bytes(); }
  /// Reports full one entry early, because the last slot is reserved for the entry added on
  /// closing.
  bool is_full() const { return size() + 1 >= capacity_; }
  std::size_t capacity() const { return capacity_; }  ///< in entries, including the reserved slot
  TimeIndexEntry entry(std::size_t i) const;
  /// The last entry; (-1, base) when empty.
  TimeIndexEntry last() const;

  /// Appends an entry if the timestamp is above the last entry's and there is room. With `closing`,
  /// it may use the reserved slot. REQUIRES: `offset` is not below the last entry's.
  void maybe_append(TimestampMs timestamp, Offset offset, bool closing = false);
  void prefetch_end() const { entries_.prefetch_end(); }

  /// The entry with the greatest timestamp <= target; (-1, base) when there is none.
  TimeIndexEntry lookup(TimestampMs target) const;

  /// A copy with only the entries below offset `end`, for truncating the log to `end`.
  std::unique_ptr<TimeIndex> copy_below(Offset end) const;

  std::vector<std::byte> encode() const;
  /// Returns kDamaged with the byte position if the size is not a multiple of 12, timestamps do not
  /// strictly increase, offsets decrease, a relative offset is negative, or an offset is not below
  /// `log_end`.
  static Result<std::unique_ptr<TimeIndex>> decode(std::span<const std::byte> bytes,
                                                   Offset base_offset, std::int64_t capacity_bytes,
                                                   Offset log_end);

 private:
  struct Slot {
    TimestampMs timestamp;
    std::int32_t relative_offset;
  };
  Offset base_offset_;
  std::size_t capacity_;
  AppendOnlyArray<Slot> entries_;
};

}  // namespace oncelog
