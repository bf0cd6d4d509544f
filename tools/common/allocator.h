// Prepares glibc's allocator for a loop that allocates and frees large buffers.
#pragma once

#include <cstddef>
#include <new>

namespace oncelog::tools {

/// glibc returns free memory to the kernel above a threshold: twice the largest mapped block that
/// it has freed so far. A loop that needs more faults its pages in again in each round. Freeing a
/// block of `bytes` raises the threshold. `mallopt` would also stop it from rising further.
inline void keep_freed_memory(std::size_t bytes) {
  void* const volatile block = ::operator new(bytes);  // volatile, or it is optimized away
  ::operator delete(block);
}

}  // namespace oncelog::tools
