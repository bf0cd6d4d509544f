// The ways in which a power loss can undo one change of a trace.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "storage/sim/random.h"
#include "tools/torture/crash_test/search/crash_state.h"

namespace oncelog::crash_test {

/// The first crash point after the trace's fault and restart.
std::size_t first_point(const Trace& trace);

/// The loss of the whole change comes first. A write is torn `percent` of the way through.
std::vector<Loss> possible_losses(const Trace& trace, std::size_t index, std::uint64_t percent);
/// One of `possible_losses` at any position, or any subset of a write's sectors.
Loss draw_loss(const Trace& trace, std::size_t index, sim::Random& random);
/// Whether the operation is a write that can be torn in more than one place.
bool has_many_tears(const Operation& operation);

}  // namespace oncelog::crash_test
