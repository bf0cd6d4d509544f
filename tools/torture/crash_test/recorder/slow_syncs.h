// Imitates a slow disk, on which a reply that is sent before a sync also arrives before its end.
//
// If several threads or processes write or print, every other recording holds its syncs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>

#include "storage/sim/random.h"
#include "tools/torture/crash_test/recorder/tracer.h"

namespace oncelog::crash_test {

struct SlowSyncOptions {
  double seconds = 0;          ///< for all holds together
  std::size_t syncs = 0;       ///< in a recording at full speed
  std::size_t operations = 0;  ///< in that recording
  std::uint64_t seed = 0;
};

/// Holds every sync if the time allows that, and otherwise the first of each stack and a sample.
class SlowSyncs {
 public:
  /// Without options it only counts.
  explicit SlowSyncs(std::optional<SlowSyncOptions> options)
      : options_(options), random_(options ? options->seed : 0) {}

  /// Calls `plan` at once, or after a hold.
  Result<CallPlan> plan_sync(std::size_t stack,
                             std::function<Result<CallPlan>(bool was_held)> plan);
  std::size_t syncs() const { return syncs_; }

 private:
  bool is_held(std::size_t stack);

  const std::optional<SlowSyncOptions> options_;
  sim::Random random_;
  std::map<std::size_t, std::size_t> syncs_by_stack_;
  std::size_t syncs_ = 0;
  double held_seconds_ = 0;
};

}  // namespace oncelog::crash_test
