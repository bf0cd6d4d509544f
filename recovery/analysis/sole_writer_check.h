// Implements LogOptions::sole_writer: finds the changes that recovery would otherwise attribute to
// Kafka, to retention or to compaction. It does no I/O.
// THREADS  one thread. Borrows the plan.
#pragma once

#include <optional>
#include <string>

#include "oncelog/record_batch.h"

#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

class SoleWriterCheck {
 public:
  explicit SoleWriterCheck(RecoveryPlan& plan) : plan_(plan) {}

  /// `expected` is the offset after the previous batch.
  void add(const ScannedBatch& batch, Offset expected, Offset segment_base);
  /// The scan of a segment has ended at this batch.
  void on_invalid_batch(const InvalidBatch& invalid);
  /// Adds the first change to the plan as corruption. REQUIRES: the plan is otherwise complete.
  void finish();

 private:
  void check_epoch(const ScannedBatch& batch, Offset segment_base);
  bool is_shortened(Offset segment_base) const;
  void check_sidecar();
  void check_log_start();
  void check_segments_adjoin();
  void found(std::string file, std::int64_t position, Offset offset, std::string what);

  RecoveryPlan& plan_;
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;
  std::optional<DamageFinding> finding_;
  std::optional<DamageFinding> gap_;  // before the latest batch
  bool is_gap_recorded_ = false;
};

}  // namespace oncelog
