// Memory for many objects of one size that are visited in random order, such as a store's logs.
//
// On the heap, each visit of such an object misses the TLB. On a virtual machine that takes as long
// as the cache miss itself, and it stalls the CPU even if the object is only prefetched. A huge
// page has one TLB entry for hundreds of objects.
//
// THREADS  any.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "storage/base/thread_annotations.h"

namespace oncelog {

class HugePagePool {
 public:
  /// So many objects stay in the TLB anyway, and are allocated on the heap.
  static constexpr std::size_t kHeapBlocksMax = 128;

  /// The block is aligned to a cache line. Throws std::bad_alloc.
  /// REQUIRES: `bytes` is the same in every call, and at most a huge page.
  void* allocate(std::size_t bytes) ONCELOG_EXCLUDES(mutex_);
  /// A huge page is unmapped with its last block.
  void release(void* block) noexcept ONCELOG_EXCLUDES(mutex_);
  std::size_t page_count() const ONCELOG_EXCLUDES(mutex_);

 private:
  mutable Mutex mutex_;
  std::size_t block_bytes_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::size_t heap_blocks_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::map<std::byte*, std::vector<void*>> free_by_page_ ONCELOG_GUARDED_BY(mutex_);
};

/// For `std::allocate_shared`. Each object keeps the pool alive.
template <class T>
struct PoolAllocator {
  using value_type = T;
  explicit PoolAllocator(std::shared_ptr<HugePagePool> shared) : pool(std::move(shared)) {}
  template <class U>
  explicit PoolAllocator(const PoolAllocator<U>& other) : pool(other.pool) {}
  T* allocate(std::size_t count) { return static_cast<T*>(pool->allocate(count * sizeof(T))); }
  void deallocate(T* memory, std::size_t /*count*/) noexcept { pool->release(memory); }
  friend bool operator==(const PoolAllocator&, const PoolAllocator&) = default;

  std::shared_ptr<HugePagePool> pool;
};

}  // namespace oncelog
