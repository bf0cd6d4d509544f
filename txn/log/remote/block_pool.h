// Keeps the memory of a few evicted blocks for the next downloads. The allocator would return it to
// the kernel, and faulting it in again costs more than receiving the bytes.
//
// THREADS  any thread.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "storage/base/thread_annotations.h"

namespace oncelog {

class BlockPool {
 public:
  /// An empty vector with room for `bytes`, and for at most a quarter more.
  std::vector<std::byte> take(std::size_t bytes) ONCELOG_EXCLUDES(mutex_) {
    std::vector<std::byte> block;
    if (bytes >= kBytesMin) {
      const MutexLock lock(mutex_);
      if (!spare_.empty()) {
        block = std::move(spare_.back());
        spare_.pop_back();
      }
    }
    if (block.capacity() < bytes || block.capacity() > bytes + bytes / 4) {
      block = std::vector<std::byte>();
      block.reserve(bytes < kBytesMin ? bytes : (bytes + kStepBytes - 1) / kStepBytes * kStepBytes);
    }
    return block;
  }

  void give(std::vector<std::byte> block) ONCELOG_EXCLUDES(mutex_) {
    if (block.capacity() < kBytesMin || block.capacity() > kBytesMax) return;
    block.clear();
    const MutexLock lock(mutex_);
    if (spare_.size() < kBlocksMax) spare_.push_back(std::move(block));
  }

 private:
  static constexpr std::size_t kStepBytes = 64 << 10;
  static constexpr std::size_t kBytesMin = 4 * kStepBytes;
  static constexpr std::size_t kBytesMax = 20 * kStepBytes;
  static constexpr std::size_t kBlocksMax = 16;

  Mutex mutex_;
  std::vector<std::vector<std::byte>> spare_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
