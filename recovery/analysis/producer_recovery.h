// Recovers producer state from the sidecar, snapshots and the scanned batches, and decides which
// snapshot files are kept or rebuilt. Expires the producers that were already idle.
// THREADS  one thread. Borrows the plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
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
  void adopt(const ProducerList& saved, Offset offset, std::string file);
  Status choose_snapshots();
  TimestampMs written_ms(const SegmentPlan& segment) const;
  void estimate_append_times();
  Offset last_append_offset(const KnownProducer& producer) const;
  Status repeat_expiry_before_truncation();
  void inherit_expiry(const Sidecar& before);
  void expire_unless_replayed();

  FileSystem& files_;
  RecoveryPlan& plan_;
  Replay replay_;
  SidecarUse sidecar_use_ = SidecarUse::kNever;
  bool sidecar_adopted_ = false;
  bool after_gap_ = false;  // past a missing segment, where only snapshots have the full state
  std::size_t next_snapshot_ = 0;
  std::set<Offset> bad_snapshots_;
  RecentBatches recent_batches_;
  std::unordered_map<ProducerId, Offset> last_markers_;  // of the whole replay
  // The state that was adopted last, and what the replay has found since.
  std::string saved_file_;
  Offset saved_offset_ = 0;
  std::unordered_set<ProducerId> may_retry_;  // by the sidecar
  bool lacks_batches_ = false;                // an offset gap may hide batches
  Offset next_offset_ = kNoOffset;
  TimestampMs segment_ms_ = kNoTimestamp;        // see `written_ms`
  Offset segment_base_ = 0;                      // of the segment being scanned
  std::pair<Offset, std::int64_t> hashed_from_;  // a base offset and a position
};

}  // namespace oncelog
