// Chooses the crash states of a trace, and their order.
//
// States are similar if they do the same to the same call sites. One of each group comes first, so
// a rare path is tested as early as a frequent one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

enum class Strategy : std::uint8_t {
  kAcknowledgement,  ///< loses everything unsynced after a line, or at the end
  kSingleOperation,  ///< loses or tears one operation, and keeps the later ones
  kPrefix,           ///< loses nothing
  kPair,             ///< loses or tears two operations, and keeps the others
};

/// The group of an acknowledgement at which every change is durable.
inline constexpr std::uint64_t kNothingUnsynced = 0;

struct PlannedState {
  Strategy strategy = Strategy::kPrefix;
  std::size_t point = 0;
  std::optional<Loss> loss = {};
  std::uint64_t group = 0;
  /// The number of earlier states of its group. A pair has 1, because single losses come first.
  std::size_t rank = 0;
  std::optional<Loss> second_loss = {};  ///< of a pair
};

/// The states after the trace's fault and restart. They are sorted by rank, except that pairs
/// alternate with the states of higher ranks, and that states with acknowledged lines are moved up
/// to be at least every fourth.
std::vector<PlannedState> plan_states(const Trace& trace, const Durability& durability,
                                      sim::Random& random);
CrashState crash_state_of(const PlannedState& planned, const Durability& durability);

struct PlannedFaults {
  std::vector<Fault> first_of_each_site;
  std::vector<Fault> others;  ///< shuffled
};

PlannedFaults plan_faults(const Trace& trace, const std::vector<FaultKind>& kinds,
                          sim::Random& random);

}  // namespace oncelog::crash_test
