// The batches of consecutive segments, each with what its transaction makes of it. Both halves of a
// compaction pass read the log through it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "storage/segment/segment_scanner.h"
#include "txn/compaction/cleaned_txns.h"
#include "txn/segment/read_view.h"

namespace oncelog {

struct WalkedBatch {
  ScannedBatch batch;
  bool aborted = false;  ///< data of an aborted transaction
  bool dead = false;     ///< a marker without a transaction
};

/// THREADS  one at a time; I/O blocks.
class SegmentWalk {
 public:
  /// Begins with segment `first` of the list, at the batch that holds `from` or at its start.
  SegmentWalk(std::shared_ptr<const SegmentList> list, std::size_t first, Offset from = 0);

  /// The next batch of the present segment, or nothing at its end and at a bad spot. Valid until
  /// the next call.
  Result<std::optional<WalkedBatch>> next();
  /// Where the present segment could not be read on.
  const std::optional<BadSpot>& bad_spot() const { return scanner_->bad_spot(); }
  /// The batch as one of magic 2. Valid until the next call of `next` or `view`.
  Result<RecordBatchView> view(const ScannedBatch& batch);

  /// The beginning of a segment, to be returned to.
  struct Place {
    std::size_t segment = 0;
    bool first = true;
    bool unread = false;
    CleanedTxns txns;
  };
  /// REQUIRES: nothing of the present segment was read.
  Place place() const { return {segment_, first_, unread_, txns_}; }
  void return_to(Place place);

  std::size_t segment() const { return segment_; }
  void enter_next_segment();
  /// Some of what was walked over stays as it is, without having been read.
  void pass_unread() {
    unread_ = true;
    txns_.pass_unread();
  }
  bool has_unread() const { return unread_; }
  /// Entries of the aborted index whose markers were met since the last call.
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
  std::optional<SegmentScanner> scanner_;  // nothing: the segment is not open yet
  CleanedTxns txns_;
  std::vector<AbortedTxn> entries_;
  std::int64_t turn_bytes_ = 0;  // read since others had the processor
  Buffer converted_;
};

}  // namespace oncelog
