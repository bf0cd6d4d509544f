// Tracks a partition's open and recently completed transactions to compute the last stable offset.
//
// INVARIANTS  I3: last_stable <= high watermark. A transaction holds back the last stable offset
// until its marker is below the high watermark (docs/reference/kafka-compatibility.md#fetch).
// THREADS  Not thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

struct OngoingTxn {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  TimestampMs since_ms =
      kNoTimestamp;  ///< when it began; after recovery, a timestamp of its batches
};

/// A transaction whose marker was applied.
struct CompletedTxn {
  ProducerId producer_id = kNoProducerId;
  Offset first_offset = 0;
  Offset last_offset = 0;  ///< offset of the marker
  bool aborted = false;
};

class OngoingTxns {
 public:
  /// Replaces any open transaction with the same first offset, which only corrupt files can cause.
  void start(const OngoingTxn& txn);
  /// The last stable offset to store in the .txnindex entry of `txn`: the first offset of the
  /// earliest open transaction of *another* producer, or else the marker's offset + 1.
  Offset stable_offset_at(const CompletedTxn& txn) const;
  /// Moves a transaction from open to unreplicated: completed, but with its marker not yet below
  /// the high watermark. Ignores an unknown transaction, whose start is no longer in the log.
  void complete(const CompletedTxn& txn);
  /// Removes completed transactions whose marker is below `high_watermark`.
  void on_high_watermark(Offset high_watermark);
  /// Removes completed transactions whose marker is below `log_start`. Open ones are kept.
  void on_log_start(Offset log_start);
  /// Replaces the completed transactions with those of `before` whose marker is below `log_end`.
  /// Snapshots do not store them, so the set that a replay finds depends on where it starts.
  void inherit_completed(const OngoingTxns& before, Offset log_end);

  /// The lowest first offset of an open or unreplicated transaction, raised to at least
  /// `log_start`.
  std::optional<Offset> first_unstable(Offset log_start) const;
  /// The lower of `first_unstable` and the high watermark.
  Offset last_stable(Offset log_start, Offset high_watermark) const;

  std::vector<OngoingTxn> open() const;  ///< sorted by first offset
  /// The open transactions, plus the completed ones whose marker is at or above `seen_end`.
  std::vector<OngoingTxn> undecided(Offset seen_end) const;
  std::size_t open_count() const { return open_.size(); }
  std::optional<OngoingTxn> first_open() const;  ///< the one with the lowest first offset
  /// Linear in the number of open transactions. `ProducerEntry::has_open_txn` takes constant time.
  bool is_open(ProducerId producer_id) const;
  void clear();

 private:
  void remove_completed_below(Offset end);

  bool is_empty_ = true;  // of all three maps, so that plain appends need not read them
  std::map<Offset, OngoingTxn> open_;  ///< by first offset
  // Completed transactions whose marker is not yet below the high watermark, keyed by first offset.
  // The second map, from marker offset to first offset, lets an advancing high watermark visit only
  // the entries that it removes.
  std::map<Offset, ProducerId> unreplicated_;
  std::map<Offset, Offset> unreplicated_by_end_;
};

}  // namespace oncelog
