// The offset index of one segment, which maps an offset to a file position at or before its batch.
//
// FORMAT  8-byte entries in increasing offset order: int32 relative offset, int32 position. An
// entry holds a batch's last offset and start position; older brokers wrote those of a whole
// appended set of batches. An entry is only a hint: callers scan forward from the position and
// validate what they read.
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

inline constexpr std::size_t kOffsetIndexEntryBytes = 8;

struct OffsetIndexEntry {
  Offset offset = 0;          ///< absolute
  std::int64_t position = 0;  ///< in the .log file
  friend bool operator==(const OffsetIndexEntry&, const OffsetIndexEntry&) = default;
};

class OffsetIndex {
 public:
  /// `capacity_bytes` is segment.index.bytes; rounded down to whole entries.
  OffsetIndex(Offset base_offset, std::int64_t capacity_bytes);

  Offset base_offset() const { return base_offset_; }
  std::size_t size() const { return entries_.size(); }
  std::size_t memory_bytes() const { return sizeof(*this) + entries_.memory_bytes(); }
  /// True if size >= capacity, as in Kafka.
  bool is_full() const { return size() >= capacity_; }
  std::size_t capacity() const { return capacity_; }  ///< in entries
  OffsetIndexEntry entry(std::size_t i) const;
  std::optional<OffsetIndexEntry> last() const;
  /// The bytes from the last entry's position to the end of a segment of `log_size` bytes. The
  /// count towards index.interval.bytes resumes from this value.
  std::int64_t bytes_since_last_entry(std::int64_t log_size) const;

  /// REQUIRES: the index is not full, `offset` is in [base, base + 2^31-1], `position` is in [0,
  /// 2^31-1], and both are greater than in the last entry.
  void append(Offset offset, std::int64_t position);
  void prefetch_end() const { entries_.prefetch_end(); }

  /// The entry with the greatest offset <= target; {base, 0} when there is none.
  OffsetIndexEntry lookup(Offset target) const;
  /// Bounds on the start position of the batch that contains an offset: at least `begin`, and at
  /// most `last` if a later entry exists.
  struct Range {
    std::int64_t begin = 0;
    std::optional<std::int64_t> last;
  };
  Range range_of(Offset target) const;
  /// The first entry whose position is >= `position`.
  std::optional<OffsetIndexEntry> first_from_position(std::int64_t position) const;

  /// A copy with only the entries below offset `end`, for truncating the log to `end`.
  std::unique_ptr<OffsetIndex> copy_below(Offset end) const;

  /// The file content, without preallocated space.
  std::vector<std::byte> encode() const;
  /// Decodes file content, treating every slot as an entry. Returns kDamaged with the byte position
  /// if the size is not a multiple of 8, offsets or positions do not increase, an offset is
  /// negative, or a position is not below `log_size`.
  static Result<std::unique_ptr<OffsetIndex>> decode(std::span<const std::byte> bytes,
                                                     Offset base_offset,
                                                     std::int64_t capacity_bytes,
                                                     std::int64_t log_size);

 private:
  struct Slot {
    std::int32_t relative_offset;
    std::int32_t position;
  };
  std::size_t count_up_to(Offset target) const;

  Offset base_offset_;
  std::size_t capacity_;
  AppendOnlyArray<Slot> entries_;
};

}  // namespace oncelog
