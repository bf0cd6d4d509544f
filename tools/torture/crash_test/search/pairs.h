// Plans the crash states that lose two changes, for programs that survive the loss of either one.
//
// All pairs of unsynced changes would be quadratic in the length of the trace. A change is instead
// paired with a bounded number of earlier ones: the latest unsynced change of each recent call
// site, and a few more of its own site, because a loop often writes the copies. Of similar pairs,
// only the last is planned.
#pragma once

#include <vector>

#include "tools/torture/crash_test/search/plan.h"

namespace oncelog::crash_test {

/// The states of Strategy::kPair, the latest first. Each is the only one of its group.
std::vector<PlannedState> plan_pairs(const Trace& trace, const Durability& durability);

}  // namespace oncelog::crash_test
