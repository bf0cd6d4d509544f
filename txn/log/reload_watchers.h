// Notifies readers of the end offset after each reload of a log. The current offsets do not reveal
// a truncation once the log has grown again.
//
// THREADS  any.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

class ReloadWatchers {
 public:
  struct Watcher {
    /// The lowest end offset after a reload, since its reader last reset it to kUnlimited.
    std::atomic<Offset> lowest_end{kUnlimited};
    std::function<void()> wake;  ///< runs on the log's shard, perhaps after its reader is destroyed
  };

  std::shared_ptr<Watcher> add(std::function<void()> wake) {
    auto watcher = std::make_shared<Watcher>();
    watcher->wake = std::move(wake);
    const std::lock_guard lock(mutex_);
    std::erase_if(watchers_, [](const auto& other) { return other.use_count() == 1; });
    watchers_.push_back(watcher);
    return watcher;
  }

  /// Call it before the log accepts appends again.
  void notify(Offset end) {
    const std::lock_guard lock(mutex_);
    for (const std::shared_ptr<Watcher>& watcher : watchers_) {
      Offset lowest = watcher->lowest_end.load();
      while (end < lowest && !watcher->lowest_end.compare_exchange_weak(lowest, end)) {
      }
      watcher->wake();
    }
  }

 private:
  std::mutex mutex_;
  std::vector<std::shared_ptr<Watcher>> watchers_;
};

}  // namespace oncelog
