// Decides which cause each stall coincided with. See bench/README.md#causes-of-the-tail.
#pragma once

#include <cstddef>
#include <span>

#include "tools/bench/measure/histogram.h"
#include "tools/bench/measure/tail.h"
#include "tools/bench/stalls/window.h"

namespace oncelog::tools::bench {

/// Explains the slow operations of `loads[load]`. `latency` has all operations of that load.
Tail explain_tail(std::span<const Window> windows, std::size_t load, const Histogram& latency);

}  // namespace oncelog::tools::bench
