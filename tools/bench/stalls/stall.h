// Groups the slow operations of a load into stalls.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "tools/bench/stalls/window.h"

namespace oncelog::tools::bench {

/// Slow operations that overlap in time. The slowest stands for all of them, because the others
/// waited for the same event or for the backlog that it left.
struct Stall {
  // Of the slowest operation.
  std::int64_t latency_ns = 0;
  std::int64_t end_ns = 0;
  std::span<const Window> windows = {};

  std::int64_t operations = 0;
  double total_us = 0;
  std::string cause = {};  ///< empty until one is found
};

/// LIFETIME  borrows the windows.
struct Stalls {
  std::vector<Stall> all;
  /// The windows in which operations ended, and no slow one was in progress.
  std::vector<const Window*> calm;
};

/// An operation of `loads[load]` is slow if it reached `level`; see EndedOperations.
Stalls find_stalls(std::span<const Window> windows, std::size_t load, std::size_t level);

}  // namespace oncelog::tools::bench
