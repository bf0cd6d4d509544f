// Counts the operations that the gates of a simulated store let overlap.
#pragma once

#include "tools/torture/check/tally.h"
#include "txn/log/state/log_conflicts.h"

namespace oncelog::torture::store_level {

/// Watches the logs that this thread drives, as long as it exists.
class OverlapCounter {
 public:
  OverlapCounter() { count_overlaps_in(&counts_); }
  OverlapCounter(const OverlapCounter&) = delete;
  OverlapCounter& operator=(const OverlapCounter&) = delete;
  ~OverlapCounter() { count_overlaps_in(nullptr); }

  /// Adds every pair that the table of conflicts allows, also if it never overlapped.
  void add_to(Tally& tally) const;

 private:
  OverlapCounts counts_{};
};

}  // namespace oncelog::torture::store_level
