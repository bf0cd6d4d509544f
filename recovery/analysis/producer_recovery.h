// Recovers producer state from the sidecar, snapshots and the scanned batches, and decides which
// snapshot files are kept or rebuilt. Expires the producers that were already idle.
//
// Two rules let the expiry be inexact.
//
// RULE A  A batch is acknowledged as a duplicate only if it has the original's records.
//   A program can use a producer id, epoch and sequence again for new records. The log therefore
//   reads the original when such a batch arrives, and refuses the batch if they differ
//   (txn/log/append/duplicate_checker.h). Remembering a producer for too long then causes an error
//   instead of a loss, unless the original is gone.
//
// RULE B  No producer expires early, and one may be remembered late.
//   A producer that is forgotten early has its retry stored twice. Only the sidecar has the time of
//   each producer's last append, so a producer with a replayed batch or marker, or without a time,
//   gets the current time. The others keep theirs, so that a program that is always killed still
//   forgets its old producers. After a clean close, an open expires producers by the clock. After a
//   crash, a producer may still have to retry, however long the log was down. That open therefore
//   measures against the newest stored time, or the clock if that is earlier. A maintenance store
//   expires nobody, but its clean close hides a crash from the next open, so it gives every
//   producer of an unclean log the current time.
//   An open that has given any producer the current time saves the sidecar, so that the next crash
//   does not renew that producer again. A maintenance store does that at its close. A reload, a
//   truncation and a move expire nobody, and keep the times that the log knew.
//
// An open, a reload and a copy rebuild the state here. A truncation and an upload use rewind.h. All
// of them start from a saved state and replay the later batches, and two more rules keep them
// right.
//
// RULE 1  One function decides whether a rebuilt transaction is open: `settle_transactions`.
//   Compaction removes an ended transaction's records and then its marker, but does not rewrite
//   snapshots. An old snapshot can therefore show a transaction as open for which no marker will
//   ever come, and it would hold back the last stable offset for good. Ending a transaction that
//   has a record is worse: readers would see an undecided record, and a prepared transaction could
//   no longer be aborted. And once any path has ended a transaction, nobody writes its marker, so
//   no other path may reopen it. Only a replay from the sidecar needs no decision, because each
//   compaction, truncation and earlier decision is followed by a save of the sidecar.
//
// RULE 2  State is saved before its records are removed.
//   A producer outlives its batches: its retry is a duplicate until it expires, also after those
//   batches are deleted. The sidecar counts only while the segment of its checkpoint exists, and a
//   snapshot can be missing and has no append times. So retention saves the sidecar before it
//   deletes that segment (txn/log/maintenance/producer_keeper.h). A log whose batches end below its
//   start offset restarts empty at the next open. So a deletion or truncation that leaves it that
//   way first writes a snapshot at the start offset. Without such a saved state the log restarts
//   without producers, because batches may be lost, or `truncate_fully` was to drop them.
//   A full disk wins over this rule, since removing records is how space is freed.
//
// THREADS  one thread. Borrows the plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "recovery/analysis/replay.h"
#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

class ProducerRecovery {
 public:
  /// How the producers saved in the sidecar are used.
  enum class SidecarUse : std::uint8_t {
    kNever,
    kAtStart,      ///< the scan starts at the sidecar's checkpoint
    kWhenReached,  ///< the scan starts below it
  };

  ProducerRecovery(FileSystem& files, RecoveryPlan& plan);

  /// Treats these snapshots as corrupt even if they decode.
  void distrust(const std::vector<Offset>& snapshots);
  /// Call before the scan, and again if it skips to the checkpoint.
  Status begin(SidecarUse use);
  /// Call before the first batch of segment `i`.
  void enter_segment(std::size_t i);
  /// Call after `enter_segment`. Plans a snapshot at the segment's base offset if it has none.
  Status rebuild_snapshot(std::size_t i);
  /// Call before each batch, with its base offset, and with the log end after the last one.
  Status adopt_snapshots_up_to(Offset offset);
  /// Appends the transactions that the batch aborts to `aborted`.
  void add(const ScannedBatch& batch, std::vector<AbortedTxn>& aborted);
  std::optional<Offset> first_unstable() const { return replay_.state().txns().first_unstable(0); }
  void forget();
  /// Continues from the snapshot at a later segment's base offset, without the batches up to there.
  /// False, with the state unchanged, if that snapshot is missing or corrupt.
  Result<bool> skip_to(Offset base_offset);
  /// Sets the plan's producers and snapshots. REQUIRES: its log start and end are final.
  Status finish();
  const std::vector<std::string>& notes() const { return replay_.notes(); }

 private:
  bool at_checkpoint() const { return sidecar_use_ == SidecarUse::kAtStart; }
  void begin_recent_batches();
  void add_recent_batch(const ScannedBatch& batch);
  void choose_state_snapshots();
  Result<std::optional<ProducerList>> load_snapshot(Offset offset);
  void adopt_sidecar_up_to(Offset offset);
  void adopt(const ProducerList& saved, Offset offset, bool is_sidecar);
  Status choose_snapshots();
  bool follows_sidecar() const;
  Result<bool> keep_producers_at_log_start();
  Status settle_rebuilt_transactions();
  Status restore_from_renamed_sidecar();
  void date_and_expire();

  FileSystem& files_;
  RecoveryPlan& plan_;
  Replay replay_;
  SidecarUse sidecar_use_ = SidecarUse::kNever;
  bool sidecar_adopted_ = false;
  bool after_gap_ = false;  // past a missing segment, where only snapshots have the full state
  std::size_t next_snapshot_ = 0;
  std::set<Offset> bad_snapshots_;
  RecentBatches recent_batches_;
  TimestampMs newest_stored_ms_ = kNoTimestamp;  // of the append times in the sidecar
  // What the replay has found since it last adopted a state.
  bool lacks_batches_ = false;  // an offset gap may hide batches
  Offset next_offset_ = kNoOffset;
  Offset segment_base_ = 0;                      // of the segment being scanned
  std::pair<Offset, std::int64_t> hashed_from_;  // a base offset and a position
};

}  // namespace oncelog
