// Reuses the memory of objects that a thread creates and destroys in bursts. glibc keeps only seven
// blocks of a size per thread, and takes about 300 instructions for each further one.
#pragma once

#include <array>
#include <cstddef>
#include <new>

namespace oncelog {

/// THREADS  any. A block goes to the cache of the thread that frees it.
template <class T>
class BlockCache {
 public:
  static void* allocate() {
    Blocks& own = blocks();
    return own.count > 0 ? own.free[--own.count] : ::operator new(sizeof(T));
  }

  static void release(void* block) noexcept {
    Blocks& own = blocks();
    if (own.count == own.free.size() || own.has_ended) return ::operator delete(block);
    thread_local const Cleanup cleanup;
    own.free[own.count++] = block;
  }

 private:
  /// Has no destructor, so that it stays usable while the thread's other objects are destroyed.
  struct Blocks {
    std::size_t count = 0;
    bool has_ended = false;
    std::array<void*, 128> free{};
  };
  struct Cleanup {
    Cleanup() = default;
    Cleanup(const Cleanup&) = delete;
    Cleanup& operator=(const Cleanup&) = delete;
    ~Cleanup() {
      blocks().has_ended = true;
      while (blocks().count > 0)
        ::operator delete(allocate());
    }
  };

  static Blocks& blocks() {
    thread_local Blocks own;
    return own;
  }
};

}  // namespace oncelog
