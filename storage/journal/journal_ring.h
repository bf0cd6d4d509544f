// Allocates space for journal frames from a ring in a file that can grow and shrink.
//
// INVARIANTS
//   Space from `start` to `end` is never reallocated. `start` advances only after the header on
//   disk has.
//   Frames are written only below `ready_end`. Those blocks are already allocated and synced, so a
//   frame costs one write and one flush.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "storage/base/assert.h"
#include "storage/journal/journal_format.h"

namespace oncelog {

class JournalRing {
 public:
  explicit JournalRing(std::int64_t ready_end) : ready_end_(ready_end) {}

  /// The position for a frame of `bytes` that leaves `reserve` bytes free after it, or nullopt if
  /// the ring is too full.
  std::optional<std::int64_t> place(std::int64_t bytes, std::int64_t reserve) const {
    const std::int64_t wanted = bytes + reserve;
    if (end_ < start_) return fits(end_, wanted, start_);
    if (end_ + wanted <= ready_end_) return end_;
    return fits(kJournalDataBegin, wanted, start_);
  }
  /// REQUIRES: `place` returned `position` for `bytes`.
  void take(std::int64_t position, std::int64_t bytes) {
    ONCELOG_ASSERT(position == end_ || position == kJournalDataBegin);
    end_ = position + bytes;
    ONCELOG_ASSERT(end_ <= ready_end_);
  }
  /// Frees the space before `start` for reuse.
  void free_up_to(std::int64_t start) { start_ = start; }
  void grow(std::int64_t ready_end) {
    ONCELOG_ASSERT(ready_end >= ready_end_);
    ready_end_ = ready_end;
  }
  /// Gives up free space at the end, down to `size`, but keeps `reserve` bytes after the last
  /// frame. Does nothing while the frames wrap around, or if it would gain less than an eighth.
  void shrink(std::int64_t size, std::int64_t reserve) {
    size = std::max(size, end_ + reserve);
    if (start_ <= end_ && size <= ready_end_ - ready_end_ / 8) ready_end_ = size;
  }
  /// Frees all space. The next frame is expected at `position`.
  void restart_at(std::int64_t position) { start_ = end_ = position; }

  std::int64_t start() const { return start_; }
  std::int64_t end() const { return end_; }
  std::int64_t ready_end() const { return ready_end_; }
  std::int64_t used_bytes() const { return distance(start_, end_); }
  /// The bytes from `from` forward to `to`, wrapping around if necessary.
  std::int64_t distance(std::int64_t from, std::int64_t to) const {
    return to >= from ? to - from : ready_end_ - from + to - kJournalDataBegin;
  }

 private:
  /// The comparison is strict so that one block stays free, or a full ring would look empty.
  static std::optional<std::int64_t> fits(std::int64_t position, std::int64_t bytes,
                                          std::int64_t before) {
    if (position + bytes < before) return position;
    return std::nullopt;
  }

  std::int64_t start_ = kJournalDataBegin;
  std::int64_t end_ = kJournalDataBegin;
  std::int64_t ready_end_;
};

}  // namespace oncelog
