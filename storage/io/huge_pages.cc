// Memory mappings that are aligned to a huge page.
#include "storage/io/huge_pages.h"

#include <sys/mman.h>

#include <memory>
#include <new>

namespace oncelog {
namespace {

std::size_t whole_pages(std::size_t bytes) {
  return (bytes + kHugePageBytes - 1) / kHugePageBytes * kHugePageBytes;
}

}  // namespace

void* allocate_memory(std::size_t bytes, std::size_t alignment) {
  if (bytes < kHugePageBytes) return ::operator new(bytes, std::align_val_t(alignment));
  const std::size_t wanted = whole_pages(bytes);
  std::size_t room = wanted + kHugePageBytes;
  void* const mapped =
      ::mmap(nullptr, room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  void* aligned = mapped;
  std::align(kHugePageBytes, wanted, aligned, room);
  // Unmap the padding that was needed for alignment.
  auto* const begin = static_cast<std::byte*>(aligned);
  const auto before = static_cast<std::size_t>(begin - static_cast<std::byte*>(mapped));
  if (before > 0) ::munmap(mapped, before);
  if (room > wanted) ::munmap(begin + wanted, room - wanted);
  static_cast<void>(::madvise(aligned, wanted, MADV_HUGEPAGE));  // failure only costs speed
  return aligned;
}

void release_memory(void* memory, std::size_t bytes, std::size_t alignment) noexcept {
  if (bytes < kHugePageBytes) {
    ::operator delete(memory, std::align_val_t(alignment));
  } else {
    ::munmap(memory, whole_pages(bytes));
  }
}

void use_small_pages(std::span<std::byte> allocation) noexcept {
  if (allocation.size() >= kHugePageBytes)
    static_cast<void>(::madvise(allocation.data(), allocation.size(), MADV_NOHUGEPAGE));
}

}  // namespace oncelog
