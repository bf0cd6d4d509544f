// The end of all processes on a simulated disk: a kill or a power loss.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "oncelog/sim.h"

#include "storage/sim/random.h"

namespace oncelog::torture {

struct SimCrash {
  std::optional<PowerCut> power_loss;  ///< nothing: a kill, which keeps the page cache
  std::uint64_t seed = 0;              ///< selects the unsynced changes that survive

  /// A kill in `kill_percent` of the draws, and otherwise one of `modes`.
  static SimCrash draw(sim::Random& random, std::uint64_t kill_percent,
                       std::span<const PowerCut> modes) {
    SimCrash crash;
    if (!random.percent(kill_percent)) crash.power_loss = modes[random.below(modes.size())];
    crash.seed = random.next();
    return crash;
  }
  /// The same odds with the seed drawn before the mode. Changing the order would change what the
  /// seeds of a workload mean.
  static SimCrash draw_seed_first(sim::Random& random, std::uint64_t kill_percent,
                                  std::span<const PowerCut> modes) {
    const bool is_kill = random.percent(kill_percent);
    SimCrash crash{std::nullopt, random.next()};
    if (!is_kill) crash.power_loss = modes[random.below(modes.size())];
    return crash;
  }

  void apply(SimDisk& disk) const {
    if (power_loss) return disk.power_cut(*power_loss, seed);
    disk.kill(seed);
  }
  /// "kill" or "power loss (torn)".
  std::string describe() const {
    return power_loss ? "power loss (" + std::string(to_string(*power_loss)) + ')' : "kill";
  }
};

/// The modes that can lose data.
inline constexpr std::array kLossyPowerCuts{PowerCut::kNoneKept, PowerCut::kPrefix,
                                            PowerCut::kSubset, PowerCut::kTorn};

/// Whether a crash right after this operation can leave another state than one before it.
inline bool changes_disk(SimOperationKind kind) {
  using enum SimOperationKind;
  return kind != kOpen && kind != kRead && kind != kStat && kind != kList && kind != kFreeBytes &&
         kind != kClose && kind != kLock;
}

}  // namespace oncelog::torture
