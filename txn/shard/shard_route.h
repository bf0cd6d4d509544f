// Delivers messages to the shard that owns a log, which changes when the log is moved.
//
// INVARIANTS  Messages run on the owner, in the order in which they were posted. Those posted
// during a transfer are held until the old owner has run the earlier ones.
// THREADS  any thread, except where marked. Both a message and its sender keep the log alive.
#pragma once

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/shard/shard.h"

namespace oncelog {

class ShardRoute {
 public:
  explicit ShardRoute(Shard& owner) : owner_(&owner) {}

  /// May be outdated by the time it is used.
  Shard& shard() const { return *owner_; }
  /// Whether the calling thread drives the owner, and no transfer is in progress.
  bool is_here() const { return !is_moving_ && shard().is_driven_here(); }

  void post(Shard::Message message, const Prefetcher* prefetcher = nullptr)
      ONCELOG_EXCLUDES(mutex_);
  /// Runs `message` at once if `is_here`, and posts it otherwise.
  template <class Function>
  void dispatch(Function message) {
    if (is_here()) {
      message();
    } else {
      post(std::move(message));
    }
  }
  /// As `Shard::run_blocking`.
  Status run_blocking(const std::function<void(Shard::Waiter&)>& start);

  /// Runs `leave` as the last message on the current owner, and `arrive` as the first one on the
  /// shard that `leave` returns. The owner's driver only.
  void transfer(std::function<Shard*()> leave, Shard::Message arrive) ONCELOG_EXCLUDES(mutex_);

 private:
  void finish_transfer(Shard& next, const Shard::Message& arrive) ONCELOG_EXCLUDES(mutex_);

  std::atomic<Shard*> owner_;
  std::atomic<bool> is_moving_{false};
  Mutex mutex_;  // also held while the two atomics change
  std::vector<Shard::Message> held_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
