// Replaces the global allocation functions with ones that count.
#include "tests/txn/cost/heap_meter.h"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdlib>
#include <new>

#include <malloc.h>

namespace {

std::atomic<std::int64_t> heap_bytes{0};
std::atomic<std::int64_t> heap_peak_bytes{0};

std::int64_t block_bytes(void* block) {
  return static_cast<std::int64_t>(::malloc_usable_size(block) + sizeof(std::size_t));
}

void* allocate_counted(std::size_t bytes, std::size_t alignment = alignof(std::max_align_t)) {
  void* block = nullptr;
  if (::posix_memalign(&block, std::max(alignment, sizeof block), bytes) != 0) std::abort();
  heap_peak_bytes = std::max(heap_peak_bytes.load(), heap_bytes += block_bytes(block));
  return block;
}

void free_counted(void* block) {
  if (block != nullptr) heap_bytes -= block_bytes(block);
  std::free(block);  // NOLINT(cppcoreguidelines-no-malloc)
}

}  // namespace

// A sanitizer replaces every form, so those that would forward to another are defined too.
void* operator new(std::size_t bytes) {
  return allocate_counted(bytes);
}
void* operator new[](std::size_t bytes) {
  return allocate_counted(bytes);
}
void* operator new(std::size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return allocate_counted(bytes);
}
void* operator new(std::size_t bytes, std::align_val_t alignment) {
  return allocate_counted(bytes, static_cast<std::size_t>(alignment));
}
void operator delete(void* block) noexcept {
  free_counted(block);
}
void operator delete[](void* block) noexcept {
  free_counted(block);
}
void operator delete(void* block, std::size_t /*bytes*/) noexcept {
  free_counted(block);
}
void operator delete[](void* block, std::size_t /*bytes*/) noexcept {
  free_counted(block);
}
void operator delete(void* block, std::align_val_t /*alignment*/) noexcept {
  free_counted(block);
}
void operator delete(void* block, std::size_t /*bytes*/, std::align_val_t /*alignment*/) noexcept {
  free_counted(block);
}

namespace oncelog::testing {

HeapMeter::HeapMeter() : base_bytes_(heap_bytes) {
  heap_peak_bytes = base_bytes_;
}

std::int64_t HeapMeter::held_bytes() const {
  return heap_bytes - base_bytes_;
}

std::int64_t HeapMeter::peak_bytes() const {
  return heap_peak_bytes - base_bytes_;
}

}  // namespace oncelog::testing
