// Iterates over the batches of consecutive segments, with the transaction state of each. Both
// phases of a compaction pass read the log through it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "storage/base/assert.h"
#include "storage/segment/segment_scanner.h"
#include "txn/engine/compaction/cleaned_txns.h"
#include "txn/engine/segment/read_view.h"

namespace oncelog {

struct WalkedBatch {
  ScannedBatch batch;
  bool aborted = false;  ///< data of an aborted transaction
  bool dead = false;     ///< a marker whose transaction has no data left
};

/// THREADS  one at a time; I/O blocks.
class SegmentWalk {
 public:
  /// Starts in segment `first` of the list, at or before the batch that holds `from`.
  SegmentWalk(std::shared_ptr<const SegmentList> list, std::size_t first, Offset from = 0);

  /// Returns the next batch of the current segment, or nothing at its end or at an invalid batch.
  /// Valid until the next call.
  Result<std::optional<WalkedBatch>> next();
  /// The invalid batch at which the current segment's scan stopped, if any.
  const std::optional<InvalidBatch>& invalid_batch() const { return scanner_->invalid_batch(); }
  /// Returns the batch in the v2 format. Valid until the next call of `next` or `view`.
  Result<RecordBatchView> view(const ScannedBatch& batch);

  /// The state at the start of a segment, for `return_to`.
  struct Place {
    std::size_t segment = 0;
    bool first = true;
    bool unread = false;
    CleanedTxns txns;
  };
  /// REQUIRES: nothing of the current segment was read.
  Place place() const {
    ONCELOG_ASSERT(!scanner_);
    return {segment_, first_, unread_, txns_};
  }
  void return_to(Place place);

  std::size_t segment() const { return segment_; }
  void enter_next_segment();
  /// Records that some batches were kept without being read.
  void mark_unread() {
    unread_ = true;
    txns_.mark_unread();
  }
  bool has_unread() const { return unread_; }
  /// Returns the transaction index entries of the abort markers retained since the last call.
  std::vector<AbortedTxn> take_entries() { return std::exchange(entries_, {}); }

 private:
  Status open();
  Status add_aborted();

  std::shared_ptr<const SegmentList> list_;
  std::size_t segment_;
  Offset from_;
  bool first_ = true;
  bool unread_ = false;
  std::shared_ptr<File> file_;
  std::optional<SegmentScanner> scanner_;  // empty until the segment is opened
  CleanedTxns txns_;
  std::vector<AbortedTxn> entries_;
  std::int64_t bytes_since_yield_ = 0;  // read since the last yield
  Buffer converted_;
};

}  // namespace oncelog
