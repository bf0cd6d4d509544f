// The windows of a run, in bounded memory.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "tools/bench/stalls/window.h"

namespace oncelog::tools::bench {

/// When it is full, it drops the block of consecutive windows whose slowest operation was fastest.
/// So the worst stalls are kept together with the calm windows around them.
class WindowHistory {
 public:
  static constexpr std::size_t kBlockWindows = 256;
  static constexpr std::size_t kBlocksMax = 128;

  void add(Window window);
  bool is_complete() const { return is_complete_; }
  /// Removes the windows, and returns them in their order.
  std::vector<Window> take();

 private:
  struct Block {
    std::vector<Window> windows;
    std::int64_t worst_ns = 0;
  };

  std::vector<Block> blocks_;
  bool is_complete_ = true;
};

}  // namespace oncelog::tools::bench
