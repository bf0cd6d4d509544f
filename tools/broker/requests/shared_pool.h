// Idle buffers that all threads share.
//
// A new buffer costs page faults. If each thread kept its own, or left them to the allocator's
// arenas, the idle memory would grow with the number of threads.
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace oncelog::tools::broker {

/// THREADS  any.
template <class Item>
class SharedPool {
 public:
  explicit SharedPool(std::size_t idle_bytes_max) : idle_bytes_max_(idle_bytes_max) {}

  /// The item that was returned last, or else a new one.
  std::unique_ptr<Item> take() {
    std::unique_lock lock(mutex_);
    if (idle_.empty()) {
      lock.unlock();
      return std::make_unique_for_overwrite<Item>();
    }
    Idle last = std::move(idle_.back());
    idle_.pop_back();
    idle_bytes_ -= last.bytes;
    return std::move(last.item);
  }

  /// Keeps `item`, which holds `bytes` of memory, unless that would exceed the limit.
  void give_back(std::unique_ptr<Item> item, std::size_t bytes) {
    const std::lock_guard lock(mutex_);
    if (idle_bytes_ + bytes > idle_bytes_max_) return;
    idle_bytes_ += bytes;
    idle_.push_back({std::move(item), bytes});
  }

 private:
  struct Idle {
    std::unique_ptr<Item> item;
    std::size_t bytes = 0;
  };

  const std::size_t idle_bytes_max_;
  std::mutex mutex_;
  std::vector<Idle> idle_;
  std::size_t idle_bytes_ = 0;
};

}  // namespace oncelog::tools::broker
