// A pointer that many threads take at once and that is rarely replaced.
//
// Taking a std::shared_ptr counts in its control block, so threads that take the same one wait for
// each other's cache line. Here the threads are parted into groups, and each group has a copy with
// a lock and a count of its own.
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

/// The group of the calling thread; threads are dealt out in turns, for good.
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

  /// When it returns every thread gets `value`; until then some get the one before.
  void set(const std::shared_ptr<T>& value) {
    for (Copy& copy : copies_) {
      std::shared_ptr<T> own;
      if (value) {
        const auto owner = std::make_shared<std::shared_ptr<T>>(value);
        own = std::shared_ptr<T>(owner, value.get());
      }
      const std::lock_guard lock(copy.mutex);
      copy.value.swap(own);  // what was there goes after the lock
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
