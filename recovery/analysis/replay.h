// Rebuilds producer state and aborted transactions from the batches of a log.
//
// State from a snapshot or the sidecar is adopted at its offset. A snapshot is merged with the
// replayed state, because it holds one batch per producer where the log may still have five, and a
// broker that lost its snapshots writes empty ones. A producer is removed only if a snapshot lacks
// it and its timestamp is old enough for it to have expired.
//
// A snapshot can show a transaction as open whose marker compaction has removed since. If the
// replay meets no record of it, it takes an emptied marker, or a later snapshot without the
// transaction, for that marker. `settle_transactions` decides about those that remain open.
// THREADS  a value; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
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
  /// The replay starts after the first segment, so a transaction can have records that it misses.
  bool skips_segments = false;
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
  /// Discards the replayed state. The batches so far still count for a transaction that a later
  /// snapshot shows as open, because they are still in their segments.
  void forget();
  /// The same, before a snapshot is adopted in place of batches that are not replayed.
  void skip_segments();
  /// The segments below this base offset are deleted, or will be once the log restarts empty.
  void set_live_base(Offset base) { live_base_ = base; }
  Offset live_base() const { return live_base_; }
  /// Replays the next batch, and appends the transactions that it aborts to `aborted`.
  void add(const ScannedBatch& batch, std::vector<AbortedTxn>& aborted);
  /// Makes the producer's open transaction begin at `first_offset`, or ends it if that is -1.
  void restart_transaction(ProducerId producer_id, Offset first_offset);
  /// The first replayed batch of an open transaction from `live_base` on, or -1 if there is none.
  Offset first_live_batch(const OngoingTxn& txn) const;

  const ProducerState& state() const { return state_; }
  ProducerState& state() { return state_; }
  ProducerState take_state() { return std::move(state_); }
  /// Describes undecodable markers and violated producer rules; at most 100 entries.
  const std::vector<std::string>& notes() const { return notes_; }

 private:
  /// Base offsets of a producer's batches since its last marker.
  struct LiveBatches {
    Offset first = kNoOffset;
    Offset last = kNoOffset;
    Offset first_from(Offset txn_first_offset) const;
  };

  void note_live(const BatchHeader& header);
  void end_at_empty_marker(const BatchHeader& header);
  void merge(const ProducerList& saved);
  void end_vanished_transactions(const ProducerList& saved);
  void note(std::string text);

  ReplayOptions options_;
  ProducerState state_;
  Offset live_base_ = 0;
  /// Producers whose open transaction is known from a snapshot and has no records in the log.
  std::unordered_set<ProducerId> open_without_records_;
  std::unordered_map<ProducerId, LiveBatches> live_;
  std::vector<std::string> notes_;
};

}  // namespace oncelog
