// Passes responses from the store's own thread to the workload's thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <utility>
#include <vector>

#include "oncelog/log.h"
#include "oncelog/result.h"

#include "tools/torture/check/event.h"

namespace oncelog::torture {

/// THREADS  any thread.
class ResponseQueue {
 public:
  struct Response {
    BatchNumber batch = 0;
    Result<AppendResult> result;
  };

  void put(Response response) {
    {
      const std::lock_guard lock(mutex_);
      responses_.push_back(std::move(response));
    }
    arrived_.notify_one();
  }

  /// Returns all queued responses in order. Waits up to the timeout for the first.
  std::vector<Response> wait(std::int64_t timeout_ns) {
    std::unique_lock lock(mutex_);
    if (timeout_ns > 0) {
      arrived_.wait_for(lock, std::chrono::nanoseconds(timeout_ns),
                        [this] { return !responses_.empty(); });
    }
    return std::exchange(responses_, {});
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::vector<Response> responses_;
};

}  // namespace oncelog::torture
