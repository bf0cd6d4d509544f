// Iterates over the batches of consecutive segments, with the transaction state of each. Both
// phases of a compaction pass read the log through it. As with VerifiedReader, a segment's batches
// are provisional until its end is reached.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "recovery/plan/verified_reader.h"
#include "txn/log/compaction/cleaned_txns.h"
#include "txn/log/segment/read_view.h"

namespace oncelog {

struct WalkedBatch {
  ScannedBatch batch;
  bool aborted = false;  ///< data of an aborted transaction
  bool dead = false;     ///< a marker whose transaction has no data left
};

/// THREADS  one at a time; I/O blocks.
class SegmentWalk {
 public:
  /// Starts at the beginning of segment `first` of the list.
  SegmentWalk(std::shared_ptr<const SegmentList> list, std::size_t first);

  /// Returns the next batch of the current segment, valid until the next call, or nothing once the
  /// segment has matched its summary. An error ends the walk.
  Result<std::optional<WalkedBatch>> next();
  /// `SegmentFault::unconfirmed_end` of the error that ended the walk.
  Offset unconfirmed_end() const;
  /// Returns the batch in the v2 format. Valid until the next call of `next` or `view`.
  Result<RecordBatchView> view(const ScannedBatch& batch);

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
  bool first_ = true;
  bool unread_ = false;
  std::shared_ptr<File> file_;
  std::optional<VerifiedReader> reader_;  // empty until the segment is opened
  CleanedTxns txns_;
  std::vector<AbortedTxn> entries_;
  std::int64_t bytes_since_yield_ = 0;  // read since the last yield
  Buffer converted_;
};

}  // namespace oncelog
