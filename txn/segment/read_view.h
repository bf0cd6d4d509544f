// What readers see of a log: watermarks in a sequence lock, and the list of segments.
//
// A reader takes the marks, then the list, reads, and compares the generation again: it moves with
// every removal (truncate, delete, recovery in place), before the list is replaced and after. Gap
// and range errors are answered only with an unchanged one.
//
// INVARIANTS  I3  last_stable <= high_watermark <= written end, asserted in `publish`.
// THREADS  `publish*` by the shard's driver; reading from any thread, without waiting for appends.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/recovery_report.h"
#include "oncelog/types.h"

#include "txn/segment/log_segment.h"
#include "txn/segment/shared_slot.h"

namespace oncelog {

struct Marks {
  Offset log_start = 0;
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset durable_end = 0;
  Offset written_end = 0;
  std::uint64_t generation = 0;
  bool open = false;       ///< false: closed, deleted, failed or not loaded
  bool reloading = false;  ///< files are being cut: what cannot be read now may have been
  friend bool operator==(const Marks&, const Marks&) = default;
};

/// The exclusive upper bound of what `isolation` may read.
Offset limit_of(Isolation isolation, const Marks& marks);

/// The error of a read with these marks: missing or bad bytes of a file that is just being cut say
/// nothing, that is kBusy.
Error told_apart_from_cut(const Marks& marks, Error error);

struct SegmentList {
  std::vector<std::shared_ptr<LogSegment>> segments;  ///< ascending, at least one; last is active
  std::vector<GapFinding> gaps;                       ///< ascending
  std::vector<DamagedRange> damaged;                  ///< ascending

  /// Index of the last segment with base <= offset; segments.size() when there is none.
  std::size_t floor(Offset offset) const;
  /// Index of the first segment from `first` on that may hold the end of an aborted transaction
  /// which began below `to`; segments.size() when there is none. Loads nothing.
  std::size_t next_with_aborted(std::size_t first, Offset to) const;

 private:
  friend class ReadView;
  /// Smallest first offset of the aborted transactions that ended in a segment. In one row: a fetch
  /// may have to pass thousands of segments.
  std::vector<Offset> aborted_from_;
  /// For each sealed segment, the minimum of `aborted_from_` over it and all later sealed segments.
  std::vector<Offset> aborted_from_onwards_;
};

class ReadView {
 public:
  ReadView();

  Marks marks() const;
  /// That of the marks.
  std::uint64_t generation() const { return generation_.load(std::memory_order_acquire); }
  std::shared_ptr<const SegmentList> segments() const { return list_.get(); }
  /// Differs from that of every other view of this process.
  std::uint64_t id() const { return id_; }

  void publish(const Marks& marks);
  void publish_segments(const std::shared_ptr<SegmentList>& list);

 private:
  // Odd while a writer is inside. Every field is an atomic stored with release and loaded with
  // acquire, so a reader that sees a new field also sees the odd number before it.
  std::atomic<std::uint64_t> sequence_{0};
  std::atomic<Offset> log_start_{0};
  std::atomic<Offset> last_stable_{0};
  std::atomic<Offset> high_watermark_{0};
  std::atomic<Offset> durable_end_{0};
  std::atomic<Offset> written_end_{0};
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<bool> open_{false};
  std::atomic<bool> reloading_{false};

  SharedSlot<const SegmentList> list_;
  const std::uint64_t id_;
};

}  // namespace oncelog
