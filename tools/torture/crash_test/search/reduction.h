// Reduces a failing crash state to the fewest losses and the earliest crash.
//
// The search is not exhaustive, so a still earlier crash may fail too.
#pragma once

#include <functional>
#include <optional>

#include "oncelog/result.h"

#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

struct Reduction {
  CrashState state;
  bool is_minimal = true;
  /// Set if `state` loses later changes of the same files instead of these. One sync fixes both.
  std::optional<CrashState> equivalent = {};
};

struct ReductionOptions {
  /// Runs the user's check.
  std::function<Result<bool>(const CrashState&)> fails;
  /// Ends the reduction early.
  std::function<bool()> is_out_of_time;
};

/// REQUIRES: the check fails in `state`.
Result<Reduction> reduce_state(const Trace& trace, const CrashState& state,
                               const ReductionOptions& options);

}  // namespace oncelog::crash_test
