// Memory in huge pages, for large tables with random access and for large disk reads.
//
// With 4 KiB pages, a random access costs a page table walk in addition to the cache miss, which
// doubles its cost on a virtual machine. A disk read also transfers each page separately.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

namespace oncelog {

inline constexpr std::size_t kHugePageBytes = std::size_t{2} << 20;

/// Allocations of at least kHugePageBytes use huge pages where available, and smaller ones the
/// heap. Throws std::bad_alloc. Pass the same size and alignment to `release_memory`.
void* allocate_memory(std::size_t bytes, std::size_t alignment);
void release_memory(void* memory, std::size_t bytes, std::size_t alignment) noexcept;
/// The first write to a huge page can take milliseconds. This makes an untouched allocation use
/// ordinary pages, which spreads that time over many writes.
void use_small_pages(std::span<std::byte> allocation) noexcept;

/// An uninitialized buffer that shares no page with other data, which makes it safe for O_DIRECT
/// during a fork: a store to such a page would copy it, and the device would fill the child's.
class ReadMemory {
 public:
  ReadMemory() = default;
  explicit ReadMemory(std::size_t bytes)
      : memory_(static_cast<std::byte*>(allocate_memory(padded(bytes), kPageBytes)),
                Release{bytes}) {}
  std::span<std::byte> bytes() const noexcept {
    return {memory_.get(), memory_.get_deleter().bytes};
  }

 private:
  static constexpr std::size_t kPageBytes = std::size_t{64}
                                            << 10;  // the largest, as on some ARM kernels
  static constexpr std::size_t padded(std::size_t bytes) {
    return (bytes + kPageBytes - 1) / kPageBytes * kPageBytes;
  }
  struct Release {
    std::size_t bytes;
    void operator()(std::byte* memory) const noexcept {
      release_memory(memory, padded(bytes), kPageBytes);
    }
  };
  std::unique_ptr<std::byte, Release> memory_{nullptr, Release{0}};
};

/// A container allocator that uses `allocate_memory`.
template <class T>
struct HugePageAllocator {
  using value_type = T;
  HugePageAllocator() = default;
  template <class U>
  explicit HugePageAllocator(const HugePageAllocator<U>&) noexcept {}
  T* allocate(std::size_t count) {
    return static_cast<T*>(allocate_memory(count * sizeof(T), alignof(T)));
  }
  void deallocate(T* memory, std::size_t count) noexcept {
    release_memory(memory, count * sizeof(T), alignof(T));
  }
  friend bool operator==(const HugePageAllocator&, const HugePageAllocator&) { return true; }
};

}  // namespace oncelog
