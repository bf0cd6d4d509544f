// A shared pointer that many threads read concurrently and that is rarely replaced.
//
// Copying a std::shared_ptr updates its control block, so threads that copy the same pointer
// contend for one cache line. Here threads are divided into groups, and each group has a copy with
// its own lock and reference count.
//
// THREADS  `get` from any thread; `set` by one thread at a time.
#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>

namespace oncelog {

inline constexpr std::size_t kThreadGroups = 8;

/// The group of the calling thread. Threads are assigned round-robin and never change groups.
inline std::size_t thread_group() {
  static std::atomic<std::size_t> threads{0};
  thread_local const std::size_t group =
      threads.fetch_add(1, std::memory_order_relaxed) % kThreadGroups;
  return group;
}

template <class T>
class SharedSlot {
 public:
  std::shared_ptr<T> get() const {
    const Copy& copy = copies_[thread_group()];
    const std::lock_guard lock(copy.mutex);
    return copy.value;
  }

  /// After this returns, all threads get `value`. Until then, some may get the previous value.
  void set(const std::shared_ptr<T>& value) {
    for (Copy& copy : copies_) {
      std::shared_ptr<T> own;
      if (value) {
        const auto owner = std::make_shared<std::shared_ptr<T>>(value);
        own = std::shared_ptr<T>(owner, value.get());
      }
      const std::lock_guard lock(copy.mutex);
      copy.value.swap(own);  // the old value is destroyed after the unlock
    }
  }

 private:
  static constexpr std::size_t kCacheLineBytes = 64;
  struct alignas(kCacheLineBytes) Copy {
    mutable std::mutex mutex;  // held for a pointer copy only
    std::shared_ptr<T> value;
  };
  std::array<Copy, kThreadGroups> copies_;
};

}  // namespace oncelog
