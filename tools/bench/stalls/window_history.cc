// Keeps the blocks of windows that have the slowest operations.
#include "tools/bench/stalls/window_history.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace oncelog::tools::bench {

void WindowHistory::add(Window window) {
  if (blocks_.empty() || blocks_.back().windows.size() == kBlockWindows) {
    if (blocks_.size() == kBlocksMax) {
      blocks_.erase(std::ranges::min_element(blocks_, {}, &Block::worst_ns));
      is_complete_ = false;
    }
    blocks_.emplace_back().windows.reserve(kBlockWindows);
  }
  for (const EndedOperations& ended : window.loads) {
    // An operation needs the evidence of all blocks that it spans.
    const std::int64_t begin_ns = ended.worst_end_ns - ended.worst_ns;
    for (auto block = blocks_.rbegin(); ended.worst_ns > 0 && block != blocks_.rend(); ++block) {
      if (block != blocks_.rbegin() && block->windows.back().end_ns <= begin_ns) break;
      block->worst_ns = std::max(block->worst_ns, ended.worst_ns);
    }
  }
  blocks_.back().windows.push_back(std::move(window));
}

std::vector<Window> WindowHistory::take() {
  std::vector<Window> all;
  all.reserve(blocks_.size() * kBlockWindows);
  for (Block& block : std::exchange(blocks_, {}))
    std::ranges::move(block.windows, std::back_inserter(all));
  return all;
}

}  // namespace oncelog::tools::bench
