// The readers that must see every record of a log. A compaction pass lets them read up to the high
// watermark before it cleans, so they miss no marker or tombstone, and never limit its range.
//
// THREADS  any.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "storage/base/thread_annotations.h"

namespace oncelog {

class CompactionFollowers {
 public:
  /// `catch_up` runs on the executor, for as long as `owner` exists. A pass that is already running
  /// does not call it.
  void add(std::weak_ptr<void> owner, std::function<void()> catch_up) {
    const MutexLock lock(mutex_);
    std::erase_if(followers_, [](const Follower& follower) { return follower.owner.expired(); });
    followers_.push_back({std::move(owner), std::move(catch_up)});
  }
  bool empty() const { return copy().empty(); }
  /// Blocks.
  void catch_up() const {
    for (const Follower& follower : copy()) {
      if (const std::shared_ptr<void> owner = follower.owner.lock()) follower.catch_up();
    }
  }

 private:
  struct Follower {
    std::weak_ptr<void> owner;
    std::function<void()> catch_up;
  };

  std::vector<Follower> copy() const {
    const MutexLock lock(mutex_);
    return followers_;
  }

  mutable Mutex mutex_;
  std::vector<Follower> followers_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
