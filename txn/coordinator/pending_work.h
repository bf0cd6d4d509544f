// Counts the operations that a coordinator has started on the logs' shards.
//
// THREADS  the control shard's driver.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "txn/shard/shard.h"

namespace oncelog {

using Then = std::function<void(const Status&)>;

class PendingWork {
 public:
  explicit PendingWork(Shard& control) : control_(control) {}

  /// Names the object that contains this one. Each operation keeps it alive.
  void set_owner(std::weak_ptr<void> owner) { owner_ = std::move(owner); }
  std::shared_ptr<void> keep_alive() const { return owner_.lock(); }
  /// Returns a function that a log's shard must call once. `then` runs on the control shard at the
  /// end of a round, so that steps which become ready together share writes.
  Then track(Then then);
  /// Calls `idle` once no operation is left, which may be at once.
  void when_idle(std::function<void()> idle);

 private:
  struct Tracked {
    std::shared_ptr<void> owner;
    Then then;
    Status status;
  };

  void finish(Tracked& tracked);

  Shard& control_;
  std::weak_ptr<void> owner_;
  std::size_t count_ = 0;
  std::vector<std::function<void()>> idle_;
};

/// Counts the concurrent operations of a sweep, and calls `done` when the last one has ended.
class Pass {
 public:
  explicit Pass(std::function<void(Result<std::size_t>)> done) : done_(std::move(done)) {}
  void begin() { ++left_; }
  /// Adds `count` to the result. The first error is reported only if the total is zero.
  void end(const Status& status, std::size_t count = 0);

 private:
  std::function<void(Result<std::size_t>)> done_;  // may be null
  std::size_t left_ = 1;  // includes one for the creator, which calls `end` after starting the rest
  std::size_t count_ = 0;
  Status first_error_;
};

}  // namespace oncelog
