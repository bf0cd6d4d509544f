// Memory for requests: what has come in and is not done with, within a limit.
//
// The bytes of a produce request are those that are written to the log, so its memory is held until
// the disk has them. When there is no more, connections are read no further, and their clients'
// sends wait: that is how a slow disk slows down who writes to it.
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
  /// Requests up to this size always have room: groups keep beating while producers wait.
  static constexpr std::size_t kSmallBytes = 4096;

  RequestMemory(Loop& loop, std::size_t bytes_max) : loop_(loop), bytes_max_(bytes_max) {}

  /// Empty when there is no room now. A request larger than the limit gets its memory when it is
  /// alone.
  Frame take(std::size_t size);
  /// Calls `freed` once, later, when some has been given back since `take` found none. Who waits
  /// has its turn before those that come later: else much memory would never be free at once.
  void when_freed(std::function<void()> freed);
  /// Somebody has to wait. Of the loop's thread.
  bool is_short() const { return !waiting_.empty(); }
  std::size_t used() const { return used_; }

 private:
  void give_back(std::size_t size);
  void tell_waiting();

  Loop& loop_;
  const std::size_t bytes_max_;
  std::atomic<std::size_t> used_{0};
  std::atomic<bool> wanted_{false};
  std::deque<std::function<void()>> waiting_;
  bool telling_ = false;  // who takes now has waited
};

}  // namespace oncelog::tools::broker
