// Whether a store has returned from a backup or a snapshot. One stale log shows that for all.
//
// THREADS  any thread.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class NodeStaleness {
 public:
  using Listener = std::function<void()>;

  /// Replaces the log's listener. Returns false, and never calls it, if the store is stale already.
  bool watch(const TopicPartition& log, Listener listener) {
    const MutexLock lock(mutex_);
    if (!is_stale_) listeners_[log] = std::move(listener);
    return !is_stale_;
  }
  void report_stale_log() {
    for (const auto& entry : take_listeners())
      entry.second();
  }

 private:
  std::map<TopicPartition, Listener> take_listeners() {
    const MutexLock lock(mutex_);
    is_stale_ = true;
    return std::exchange(listeners_, {});
  }

  Mutex mutex_;
  bool is_stale_ ONCELOG_GUARDED_BY(mutex_) = false;
  std::map<TopicPartition, Listener> listeners_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
