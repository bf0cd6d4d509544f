// Finds a producer's batch in a log by its sequence numbers.
#pragma once

#include <optional>

#include "oncelog/batch_header.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/engine/read/log_reader.h"

namespace oncelog {

/// Searches backwards from a later batch of the same producer. Each of the producer's records in
/// between has an offset of its own, so the search skips that many offsets whenever it meets the
/// producer.
///
/// THREADS  a value; any thread.
class BatchSearch {
 public:
  /// The first offset and sequence of a batch.
  struct Anchor {
    Offset offset = kNoOffset;
    Sequence sequence = kNoSequence;
  };

  /// Nothing unless `wanted` precedes `later` in the sequence. With `has_stored_timestamp`, the log
  /// has kept the timestamps of `wanted`, which bounds the search from below.
  static std::optional<BatchSearch> create(const BatchHeader& wanted, Anchor later,
                                           bool has_stored_timestamp);

  /// The search needs the batches below this offset to be acknowledged.
  Offset end() const { return end_; }
  /// Reads at most one page. REQUIRES: !is_done(). Errors: those of a fetch.
  Status step(const LogReader& reader);
  bool is_done() const { return is_done_; }
  const std::optional<BatchHeader>& found() const { return found_; }

 private:
  BatchSearch(const BatchHeader& wanted, Offset end, bool has_stored_timestamp)
      : wanted_(wanted), has_stored_timestamp_(has_stored_timestamp), end_(end) {}

  Status find_start(const LogReader& reader);
  void search_below(Offset end);
  bool examine(const BatchHeader& header);

  BatchHeader wanted_;
  bool has_stored_timestamp_;
  // The last offset of the wanted batch is in [start_, end_). The window [window_, end_) is read
  // forwards, and has been read up to `next_`.
  Offset start_ = kNoOffset;
  Offset end_;
  Offset window_ = kNoOffset;
  Offset next_ = kNoOffset;
  Offset window_size_ = 1;
  bool has_met_earlier_ = false;  // batch of the producer, in this window
  bool is_done_ = false;
  std::optional<BatchHeader> found_;
};

}  // namespace oncelog
