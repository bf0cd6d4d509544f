// Waits for calls that complete through a callback.
#pragma once

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>

#include "oncelog/result.h"

namespace oncelog::tools::bench {

/// THREADS  `expect` and `wait`: one; the callbacks: any. LIFETIME  outlives the callbacks.
class PendingCalls {
 public:
  /// Returns the callback for one more call.
  std::function<void(const Status&)> expect() {
    const std::lock_guard lock(mutex_);
    ++missing_;
    return [this](const Status& status) {
      const std::lock_guard completed(mutex_);
      if (status_.ok()) status_ = status;
      if (--missing_ == 0) none_missing_.notify_one();
    };
  }
  /// Waits for all callbacks, and returns the first error.
  Status wait() {
    std::unique_lock lock(mutex_);
    none_missing_.wait(lock, [&] { return missing_ == 0; });
    return status_;
  }

 private:
  std::mutex mutex_;
  std::condition_variable none_missing_;
  std::size_t missing_ = 0;
  Status status_;
};

}  // namespace oncelog::tools::bench
