// Waits for calls that answer by callback.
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
  /// One more call: its callback.
  std::function<void(const Status&)> expect() {
    const std::lock_guard lock(mutex_);
    ++missing_;
    return [this](const Status& status) {
      const std::lock_guard answered(mutex_);
      if (status_.ok()) status_ = status;
      if (--missing_ == 0) none_missing_.notify_one();
    };
  }
  /// Returns when all are answered: the first error, if there was one.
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
