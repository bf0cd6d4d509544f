// The segments of a log and the offset range that readers may see. The only writer of the ReadView.
//
// THREADS  the shard's driver; `view` from any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/log_options.h"
#include "oncelog/types.h"

#include "index/ongoing_txns.h"
#include "recovery/apply/writable_segment.h"
#include "storage/segment/watermarks.h"
#include "txn/log/segment/read_view.h"

namespace oncelog {

/// Calls `LogSegment::inherit_pages` for the segments of `list` that `previous` has too.
void inherit_pages(const SegmentList& list, const SegmentList& previous);

class SegmentSet {
 public:
  const ReadView& view() const { return view_; }
  /// Null until the log is loaded.
  const std::shared_ptr<const SegmentList>& list() const { return list_; }
  const std::vector<std::shared_ptr<LogSegment>>& all() const { return list_->segments; }
  const std::shared_ptr<LogSegment>& active() const { return list_->segments.back(); }
  /// The same segment, without a visit to the list.
  LogSegment& active_segment() const { return *active_; }
  /// The offset after the last stored batch. Below the log end after a truncation inside a batch.
  Offset data_end() const { return active()->next_offset(); }
  /// The kind of reader that may still use the batches at or after `offset`, in the segment that
  /// contains it.
  TailReaders readers_from(Offset offset) const;

  /// Starts from a recovered log.
  void load(const std::shared_ptr<SegmentList>& list, LocalStart start, Offset high_watermark);
  /// Publishes a new list. If it lacks a segment, publish a new generation before and after.
  void replace(const std::shared_ptr<SegmentList>& list);
  /// As `replace`, but for readers only: `list()` keeps the segments that are being truncated.
  void publish_for_readers(const std::shared_ptr<SegmentList>& list) {
    view_.publish_segments(list);
  }

  // Readers see the following changes with the next `publish`.
  LocalStart local_start() const { return {local_start_}; }
  void set_local_start(LocalStart start) { local_start_ = start.offset; }
  Offset high_watermark() const { return high_watermark_; }
  void set_high_watermark(Offset offset) { high_watermark_ = offset; }
  /// Whether the embedder sets the high watermark.
  bool embedder_sets_high_watermark() const { return embedder_sets_high_watermark_; }
  void enable_embedder_high_watermark() { embedder_sets_high_watermark_ = true; }
  void disable_embedder_high_watermark() { embedder_sets_high_watermark_ = false; }
  /// Hides offsets from `end` on until the next `load`.
  void limit_reads(Offset end);
  /// The end for Isolation::kUnsynced, unless more is acknowledged. Only a reload lowers it.
  Offset unsynced_end() const { return std::min(unsynced_end_, readable_end_); }
  void set_unsynced_end(Offset end) { unsynced_end_ = end; }
  /// From now on, Isolation::kUnsynced shows a batch only once it is acknowledged. For a log whose
  /// batches depend on other logs' entries in the journal, as a marker does on its decision.
  void withhold_unsynced() { withholds_unsynced_ = true; }
  bool withholds_unsynced() const { return withholds_unsynced_; }
  Offset take_exposed_end() { return view_.take_exposed_end(); }
  /// New readers find the log closed.
  void stop_reads();
  /// Makes reads in progress start over.
  void next_generation() { ++generation_; }

  OffsetSnapshot offsets(const Watermarks& written, const OngoingTxns& txns) const;
  void publish(const OffsetSnapshot& offsets) { view_.publish(offsets); }

 private:
  LogSegment* active_ = nullptr;
  std::uint64_t generation_ = 0;
  Offset readable_end_ = kUnlimited;
  Offset stable_end_ = kUnlimited;  // limits the last stable offset, like `readable_end_`
  Offset local_start_ = 0;
  Offset high_watermark_ = 0;
  Offset unsynced_end_ = 0;
  bool withholds_unsynced_ = false;
  bool embedder_sets_high_watermark_ = false;
  bool reads_stopped_ = false;
  ReadView view_;
  std::shared_ptr<const SegmentList> list_;
};

}  // namespace oncelog
