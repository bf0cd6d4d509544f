// Divides huge pages into blocks.
#include "storage/io/huge_page_pool.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdint>
#include <new>

#include "storage/base/assert.h"
#include "storage/base/cache_line.h"
#include "storage/io/huge_pages.h"

namespace oncelog {
namespace {

constexpr std::align_val_t kPageAlignment{kHugePageBytes};

}  // namespace

void* HugePagePool::allocate(std::size_t bytes) {
  const MutexLock lock(mutex_);
  // With an even number of lines, the same member of all blocks would use fewer sets of the cache.
  const std::size_t padded =
      ((bytes + kCacheLineBytes - 1) / kCacheLineBytes | 1U) * kCacheLineBytes;
  ONCELOG_ASSERT(padded <= kHugePageBytes && (block_bytes_ == 0 || block_bytes_ == padded));
  block_bytes_ = padded;
  if (heap_blocks_ < kHeapBlocksMax) {
    void* const block = ::operator new(bytes, std::align_val_t(kCacheLineBytes));
    ++heap_blocks_;
    return block;
  }
  auto page =
      std::ranges::find_if(free_by_page_, [](const auto& one) { return !one.second.empty(); });
  if (page == free_by_page_.end()) {
    std::vector<void*> blocks(kHugePageBytes / block_bytes_);
    // From the heap instead of a mapping, so that a leak checker finds the blocks' pointers.
    auto* const begin = static_cast<std::byte*>(::operator new(kHugePageBytes, kPageAlignment));
    static_cast<void>(::madvise(begin, kHugePageBytes, MADV_HUGEPAGE));  // failure only costs speed
    for (std::size_t i = 0; i < blocks.size(); ++i)
      blocks[blocks.size() - 1 - i] = begin + i * block_bytes_;
    page = free_by_page_.emplace(begin, std::move(blocks)).first;
  }
  void* const block = page->second.back();
  page->second.pop_back();
  return block;
}

void HugePagePool::release(void* block) noexcept {
  const std::size_t position = reinterpret_cast<std::uintptr_t>(block) % kHugePageBytes;
  const MutexLock lock(mutex_);
  const auto page = free_by_page_.find(static_cast<std::byte*>(block) - position);
  if (page == free_by_page_.end()) {
    --heap_blocks_;
    return ::operator delete(block, std::align_val_t(kCacheLineBytes));
  }
  page->second.push_back(block);  // within its first capacity
  if (page->second.size() < kHugePageBytes / block_bytes_) return;
  ::operator delete(page->first, kPageAlignment);
  free_by_page_.erase(page);
}

std::size_t HugePagePool::page_count() const {
  const MutexLock lock(mutex_);
  return free_by_page_.size();
}

}  // namespace oncelog
