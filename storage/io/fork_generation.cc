// Counts forks with a fork handler.
#include "storage/io/fork_generation.h"

#include <atomic>
#include <new>

#include <pthread.h>

namespace oncelog {

std::uint64_t fork_generation() {
  static std::atomic<std::uint64_t> generation{0};
  [[maybe_unused]] static const bool is_registered = [] {
    if (::pthread_atfork(nullptr, nullptr, [] { ++generation; }) != 0) throw std::bad_alloc();
    return true;
  }();
  return generation.load(std::memory_order_relaxed);
}

}  // namespace oncelog
