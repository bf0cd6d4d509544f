// The rules for rolling a segment and for adding index entries.
#include "txn/log/append/append_placer.h"

#include <algorithm>

#include "storage/base/endian.h"
#include "storage/base/xxh3.h"

namespace oncelog {
namespace {

/// A pseudo-random part of `jitter_ms` that is fixed per segment, so that rolls are reproducible.
std::int64_t jitter_of(Offset base_offset, std::int64_t jitter_ms) {
  if (jitter_ms <= 0) return 0;
  std::array<std::byte, 8> bytes{};
  store_be(std::span(bytes), 0, base_offset);
  return static_cast<std::int64_t>(xxh3_64(bytes) % static_cast<std::uint64_t>(jitter_ms));
}

}  // namespace

AppendPlacer::AppendPlacer(const SidecarSegment& summary, const SegmentIndexes& indexes,
                           TimestampMs opened_ms)
    : base_offset_(summary.base_offset),
      size_(summary.size),
      bytes_since_index_(indexes.offset->bytes_since_last_entry(summary.size)),
      max_timestamp_(summary.largest_timestamp),
      time_last_(indexes.time->last().timestamp),
      first_timestamp_(summary.first_batch_timestamp),
      opened_ms_(opened_ms),
      offset_entries_(indexes.offset->size()),
      time_entries_(indexes.time->size()),
      offset_capacity_(indexes.offset->capacity()),
      time_capacity_(indexes.time->capacity()) {}

bool AppendPlacer::roll_needed(const Incoming& incoming, const RollRules& rules,
                               Clock& clock) const {
  if (size_ > rules.segment_bytes - incoming.bytes) return true;
  if (size_ > kSegmentBytesMax - incoming.bytes) return true;
  if (size_ > 0) {
    const std::int64_t limit_ms = rules.roll_ms - jitter_of(base_offset_, rules.jitter_ms);
    // Clamp a negative timestamp, which cannot cause a roll, so that the difference cannot
    // overflow.
    const std::int64_t waited_ms =
        first_timestamp_ >= 0 ? std::max<TimestampMs>(incoming.max_timestamp, 0) - first_timestamp_
                              : clock.wall_ms() - opened_ms_;
    if (waited_ms > limit_ms) return true;
  }
  if (offset_entries_ >= offset_capacity_) return true;
  if (time_entries_ + 1 >= time_capacity_) return true;
  const Offset relative = incoming.last_offset - base_offset_;
  return relative < 0 || relative > kRelativeOffsetMax;
}

bool AppendPlacer::place(const BatchHeader& header, std::int64_t index_interval_bytes) {
  if (size_ == 0) first_timestamp_ = header.max_timestamp;
  max_timestamp_ = std::max(max_timestamp_, header.max_timestamp);
  const bool indexed =
      bytes_since_index_ > index_interval_bytes && offset_entries_ < offset_capacity_;
  if (indexed) {
    ++offset_entries_;
    if (max_timestamp_ > time_last_ && time_entries_ + 1 < time_capacity_) {
      ++time_entries_;
      time_last_ = max_timestamp_;
    }
    bytes_since_index_ = 0;
  }
  bytes_since_index_ += header.size_bytes();
  size_ += header.size_bytes();
  return indexed;
}

}  // namespace oncelog
