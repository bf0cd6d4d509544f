// Limits the memory of requests that are being received or processed.
//
// A Produce request is appended without a copy, so it holds its memory until it is written. At the
// limit, connections are not read, which passes a slow disk's backpressure to the clients.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <span>

#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// A request's bytes, without the length in front.
struct Frame {
  std::shared_ptr<std::byte[]> memory;  // NOLINT(modernize-avoid-c-arrays)
  std::size_t size = 0;

  std::span<std::byte> bytes() const { return {memory.get(), size}; }
};

/// THREADS  the loop's; frames are let go on any. LIFETIME  as long as a frame of it.
class RequestMemory : public std::enable_shared_from_this<RequestMemory> {
 public:
  /// Requests up to this size never wait, so heartbeats continue while producers are blocked.
  static constexpr std::size_t kSmallBytes = 4096;

  RequestMemory(Loop& loop, std::size_t bytes_max) : loop_(loop), bytes_max_(bytes_max) {}

  /// Empty when there is no room now. A request larger than the limit gets its memory when it is
  /// alone.
  Frame take(std::size_t size);
  /// Calls `freed` once, after memory has been released. Waiters have priority over new requests,
  /// so that a large request does not starve.
  void when_freed(std::function<void()> freed);
  /// Whether a request waits for memory.
  bool is_short() const { return !waiting_.empty(); }
  std::size_t used() const { return used_; }

 private:
  void release(std::size_t size);
  void notify_waiters();

  Loop& loop_;
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_{0};
  std::atomic<bool> wanted_{false};
  std::deque<std::function<void()>> waiting_;
  bool is_notifying_ = false;  // the caller of `take` is a waiter
};

}  // namespace oncelog::tools::broker
