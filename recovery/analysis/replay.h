// Rebuilds producer state and aborted transactions from the batches of a log.
//
// State from a snapshot or the sidecar is adopted at its offset. A snapshot is merged with the
// replayed state, because it holds one batch per producer where the log may still have five, and a
// broker that lost its snapshots writes empty ones. A producer is removed only if a snapshot lacks
// it and its timestamp is old enough for it to have expired.
//
// Compaction removes the records of an ended transaction, later empties its marker, and at last
// removes that too. It does not rewrite snapshots, so an old one can show a transaction as open
// whose end no marker will ever show. Such a transaction would hold back the last stable offset for
// good. It has ended if the replay reaches its empty marker, if a later snapshot does not show it,
// or if the log has none of its batches, because the cleaner never passes an open transaction.
// THREADS  a value; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "oncelog/control_record.h"
#include "oncelog/result.h"

#include "index/producer_snapshot.h"
#include "index/producer_state.h"
#include "index/txn_index.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct ReplayOptions {
  ProducerStateOptions producers;
  TimestampMs now_ms = 0;     ///< 0: no producer expires
  Offset high_watermark = 0;  ///< completed transactions below it are not tracked
};

/// The marker in a control batch; nothing if the batch has no record or another control type.
/// kInvalidRecord if the key or value cannot be decoded.
Result<std::optional<EndTxnMarker>> marker_of(const ScannedBatch& batch);

class Replay {
 public:
  explicit Replay(const ReplayOptions& options);

  /// Adopts the state saved at `offset`, merged with the replayed state. A `complete` list, as in
  /// the sidecar, has all cached batches and replaces the replayed state.
  /// REQUIRES: check_producers(saved, offset) is ok.
  void adopt(const ProducerList& saved, Offset offset, bool complete);
  /// Discards the replayed state.
  void forget() { state_.clear(); }
  /// Replays the next batch, and appends the transactions that it aborts to `aborted`.
  void add(const ScannedBatch& batch, std::vector<AbortedTxn>& aborted,
           TimestampMs append_ms = kNoTimestamp);
  /// Makes the producer's open transaction begin at `first_offset`, or ends it if that is -1.
  void restart_transaction(ProducerId producer_id, Offset first_offset);
  /// Ends the transactions that begin at or after `first_base` and have no record in the log.
  /// REQUIRES: every batch from `first_base` on was replayed.
  void end_compacted_transactions(Offset first_base);

  const ProducerState& state() const { return state_; }
  ProducerState take_state() { return std::move(state_); }
  /// Describes undecodable markers and violated producer rules; at most 100 entries.
  const std::vector<std::string>& notes() const { return notes_; }

 private:
  void end_at_empty_marker(const BatchHeader& header);
  void merge(const ProducerList& saved);
  void end_vanished_transactions(const ProducerList& saved);
  void note(std::string text);

  ReplayOptions options_;
  ProducerState state_;
  /// Producers whose open transaction is known from a snapshot and has no records in the log.
  std::unordered_set<ProducerId> open_without_records_;
  std::vector<std::string> notes_;
};

}  // namespace oncelog
