// Draws crash states that lose a random subset of the unsynced changes.
#pragma once

#include <cstddef>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

/// Uses only the crash points that have states beyond the plan: those with several unsynced
/// changes, or with a write that can be torn in many ways. Points are grouped by the call site of
/// their last operation, so a rare path gets as many draws as a frequent one.
///
/// LIFETIME  the arguments of the constructor outlive it.
class RandomSubsets {
 public:
  RandomSubsets(const Trace& trace, const Durability& durability);

  bool empty() const { return points_by_site_.empty(); }
  /// REQUIRES: `!empty()`
  CrashState draw(sim::Random& random) const;

 private:
  const Trace& trace_;
  const Durability& durability_;
  std::vector<std::vector<std::size_t>> points_by_site_;
};

}  // namespace oncelog::crash_test
