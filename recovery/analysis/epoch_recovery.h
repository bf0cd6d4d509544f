// Recovers the leader epoch history from its checkpoint file and the scanned batches.
// THREADS  one thread. Borrows the plan.
#pragma once

#include <limits>

#include "oncelog/file_system.h"
#include "oncelog/record_batch.h"

#include "index/leader_epoch_cache.h"
#include "recovery/plan/plan.h"

namespace oncelog {

/// Adds the entry if its epoch is above the latest one.
void add_epoch(LeaderEpochCache& epochs, const EpochEntry& entry);

class EpochRecovery {
 public:
  explicit EpochRecovery(RecoveryPlan& plan) : plan_(plan) {}

  /// Treats the file as corrupt even if it decodes. Call before `load`.
  void distrust() { corrupt_ = true; }
  Status load(FileSystem& files);
  /// Takes the sidecar's history, which has a checksum, if the file contradicts it.
  void compare_with_sidecar();
  /// Whether the file can replace a scan of the batches below the sidecar's checkpoint. If not, it
  /// is no longer trusted.
  bool confirm_up_to(const Sidecar& sidecar);
  void add(const BatchHeader& header);
  /// The lowest epoch that a batch after those added may have.
  LeaderEpoch next_epoch_min() const;
  /// Sets the plan's history. REQUIRES: its log start and end are final.
  void finish();

 private:
  LeaderEpochCache epochs_before_segments() const;

  RecoveryPlan& plan_;
  bool trusted_ = false;  // the file exists and is valid
  bool corrupt_ = false;  // the file exists and is not
  LeaderEpochCache on_disk_;
  LeaderEpochCache derived_;                 // from the scanned batches
  LeaderEpoch last_epoch_ = kNoLeaderEpoch;  // of the retained ones among them
  LeaderEpoch earlier_epoch_max_ = std::numeric_limits<LeaderEpoch>::max();  // before the scan
};

}  // namespace oncelog
