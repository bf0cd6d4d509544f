// The store's part of a window.
#pragma once

#include "oncelog/metrics.h"

#include "tools/bench/stalls/window.h"

namespace oncelog::tools::bench {

/// Sets the background work and the longest sync between two snapshots of one store.
/// REQUIRES: `window.written_bytes` is set.
void set_store_activity(const StoreMetrics& before, const StoreMetrics& after, Window& window);

}  // namespace oncelog::tools::bench
