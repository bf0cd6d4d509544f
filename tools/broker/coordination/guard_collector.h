// Collects the verification guards of one request.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <utility>

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// Wakes the loop once, however many partitions the request has.
///
/// THREADS  the loop's; the callbacks from `slot` run on any thread.
class GuardCollector : public std::enable_shared_from_this<GuardCollector> {
 public:
  GuardCollector(Loop& loop, std::size_t count, std::function<void(Coordination::Guards)> done)
      : loop_(loop), guards_(count, VerificationToken{0}), done_(std::move(done)) {}

  /// Returns the callback that sets guard `index`.
  std::function<void(Result<VerificationToken>)> slot(std::size_t index) {
    ++pending_;
    return [self = shared_from_this(), index](Result<VerificationToken> guard) {
      self->guards_[index] = std::move(guard);
      self->release();
    };
  }
  /// Call once, after the last `slot`.
  void release() {
    if (--pending_ != 0) return;
    loop_.post([done = std::exchange(done_, nullptr), guards = std::move(guards_)]() mutable {
      done(std::move(guards));
    });
  }

 private:
  Loop& loop_;
  Coordination::Guards guards_;
  std::function<void(Coordination::Guards)> done_;
  std::atomic<std::size_t> pending_{1};
};

}  // namespace oncelog::tools::broker
