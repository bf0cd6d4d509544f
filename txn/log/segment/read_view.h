// The state of a log that readers see: offsets under a sequence lock, and the segment list.
//
// A reader takes the offset snapshot, then the list, reads, and then rechecks the generation. Every
// removal (truncation, deletion or reload) increments the generation before and after it replaces
// the list. Gap and range errors are returned only if the generation is unchanged.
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

#include "txn/log/segment/log_segment.h"
#include "txn/log/segment/shared_slot.h"

namespace oncelog {

/// The first offset that a log has on its disk. It does not convert to an Offset, because a tiered
/// log starts earlier. `TieredReader::offsets` has the log start offset.
struct LocalStart {
  Offset offset = 0;
  friend bool operator==(const LocalStart&, const LocalStart&) = default;
};

struct OffsetSnapshot {
  LocalStart local_start;
  Offset last_stable = 0;
  Offset high_watermark = 0;
  Offset durable_end = 0;
  Offset written_end = 0;
  Offset file_end = 0;
  Offset acknowledged_end = 0;
  Offset unsynced_end = 0;
  std::uint64_t generation = 0;
  bool open = false;       ///< false: closed, deleted, failed or not loaded
  bool reloading = false;  ///< files may be truncated, so read errors are not conclusive
  friend bool operator==(const OffsetSnapshot&, const OffsetSnapshot&) = default;
};

/// The exclusive upper bound of the offsets that `isolation` may read.
Offset limit_of(Isolation isolation, const OffsetSnapshot& offsets);

/// Returns kBusy in place of a missing-file, corruption or I/O error during a reload, because a
/// truncation may have caused it. Returns any other error unchanged.
Error busy_if_reloading(const OffsetSnapshot& offsets, Error error);

struct SegmentList {
  std::vector<std::shared_ptr<LogSegment>> segments;  ///< ascending, at least one; last is active
  std::vector<GapFinding> gaps;                       ///< ascending
  std::vector<DamagedRange> damaged;                  ///< ascending
  std::vector<DamagedRange> undecided;                ///< see RecoveryPlan

  /// Index of the last segment with base <= offset; segments.size() when there is none.
  std::size_t floor(Offset offset) const;
  /// Index of the first segment at or after `first` that may hold the marker of an aborted
  /// transaction that began below `to`; segments.size() when there is none. Performs no I/O.
  std::size_t next_with_aborted(std::size_t first, Offset to) const;

 private:
  friend class ReadView;
  /// For each segment, the smallest first offset of the aborted transactions that ended in it.
  /// Stored contiguously, because a fetch may have to skip thousands of segments.
  std::vector<Offset> aborted_from_;
  /// For each sealed segment, the minimum of `aborted_from_` over it and all later sealed segments.
  std::vector<Offset> aborted_from_onwards_;
};

class ReadView {
 public:
  ReadView();

  OffsetSnapshot offsets() const;
  /// The generation of the current offset snapshot.
  std::uint64_t generation() const { return generation_.load(std::memory_order_acquire); }
  std::shared_ptr<const SegmentList> segments() const { return list_.get(); }
  /// Unique among the views of this process.
  std::uint64_t id() const { return id_; }

  /// Records that a reader has batches below `end` that a failure can discard. The reader must
  /// check the generation afterwards.
  void note_exposed(Offset end) const;
  /// Returns the highest such end since the last call. A reader that it misses sees every
  /// generation that was published before this call.
  Offset take_exposed_end() { return exposed_end_.exchange(0, std::memory_order_acq_rel); }

  void publish(const OffsetSnapshot& offsets);
  void publish_segments(const std::shared_ptr<SegmentList>& list);

 private:
  // Odd during an update. Every field is an atomic stored with release and loaded with acquire, so
  // a reader that sees a new field also sees the odd number stored before it.
  std::atomic<std::uint64_t> sequence_{0};
  std::atomic<Offset> local_start_{0};
  std::atomic<Offset> last_stable_{0};
  std::atomic<Offset> high_watermark_{0};
  std::atomic<Offset> durable_end_{0};
  std::atomic<Offset> written_end_{0};
  std::atomic<Offset> file_end_{0};
  std::atomic<Offset> acknowledged_end_{0};
  std::atomic<Offset> unsynced_end_{0};
  std::atomic<std::uint64_t> generation_{0};
  std::atomic<bool> open_{false};
  std::atomic<bool> reloading_{false};

  SharedSlot<const SegmentList> list_;
  const std::uint64_t id_;
  mutable std::atomic<Offset> exposed_end_{0};
};

}  // namespace oncelog
