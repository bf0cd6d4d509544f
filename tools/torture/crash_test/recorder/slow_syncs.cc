// Spreads the time for holds over the syncs of a recording.
#include "tools/torture/crash_test/recorder/slow_syncs.h"

#include <chrono>
#include <utility>

namespace oncelog::crash_test {

bool SlowSyncs::is_held(std::size_t stack) {
  constexpr std::size_t kAlwaysHeld = 2;
  constexpr double kUsualHoldSeconds = 0.07;
  if (!options_) return false;
  if (++syncs_by_stack_[stack] <= kAlwaysHeld) return true;
  const double holds_left = (options_->seconds - held_seconds_) / kUsualHoldSeconds;
  const std::size_t syncs_left = options_->syncs > syncs_ ? options_->syncs - syncs_ : 0;
  return static_cast<double>(random_.below(syncs_left + 1)) < holds_left;
}

Result<CallPlan> SlowSyncs::plan_sync(std::size_t stack,
                                      std::function<Result<CallPlan>(bool was_held)> plan) {
  using Clock = std::chrono::steady_clock;
  ++syncs_;
  if (!is_held(stack)) return plan(false);
  return CallPlan{.after_hold = [this, start = Clock::now(), held = std::move(plan)] {
    held_seconds_ += std::chrono::duration<double>(Clock::now() - start).count();
    return held(true);
  }};
}

}  // namespace oncelog::crash_test
