// Limits the memory of a shard's pending appends. Callers check it, because messages pile up
// while the shard is blocked or nobody drives it.
//
// Callers and the driver each add to a counter on a cache line of their own. A caller reads the
// driver's only when the room that was last seen is used up.
//
// THREADS  any.
#pragma once

#include <atomic>
#include <cstdint>

#include "storage/base/cache_line.h"

namespace oncelog {

/// The memory of a queued append apart from its batch: its AppendOp, its message and the
/// allocator's headers.
inline constexpr std::int64_t kAppendOverheadBytes = 512;

class AppendBudget {
 public:
  /// Call it before the first append.
  void set_limit(std::int64_t bytes) { limit_ = static_cast<std::uint64_t>(bytes); }
  std::int64_t limit() const { return static_cast<std::int64_t>(limit_); }

  /// Returns whether there is room for an append. Its size does not matter, or small appends could
  /// keep a larger one out for ever, so the last one can exceed the limit. Call `release` in either
  /// case.
  bool acquire(std::int64_t bytes) {
    const auto size = static_cast<std::uint64_t>(bytes);
    const std::uint64_t begin = acquired_.fetch_add(size, std::memory_order_relaxed);
    if (begin + kRoomBytes <= room_end_.load(std::memory_order_relaxed)) return true;
    const std::uint64_t released = released_.load(std::memory_order_relaxed);
    room_end_.store(released + limit_, std::memory_order_relaxed);
    return begin + kRoomBytes <= released + limit_ || begin <= released;
  }
  bool is_half_used() const { return acquired_ > released_ + limit_ / 2; }
  void release(std::int64_t bytes) {
    released_.fetch_add(static_cast<std::uint64_t>(bytes), std::memory_order_relaxed);
  }

 private:
  static constexpr std::uint64_t kRoomBytes = kAppendOverheadBytes;

  alignas(kCacheLineBytes) std::atomic<std::uint64_t> acquired_{0};
  std::atomic<std::uint64_t> room_end_{0};
  std::uint64_t limit_ = INT64_MAX;
  alignas(kCacheLineBytes) std::atomic<std::uint64_t> released_{0};
};

}  // namespace oncelog
