// Answers that come on another thread, until the thread that waits for them looks.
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
class Inbox {
 public:
  struct Answer {
    BatchNumber batch = 0;
    Result<AppendResult> result;
  };

  void put(Answer answer) {
    {
      const std::lock_guard lock(mutex_);
      answers_.push_back(std::move(answer));
    }
    arrived_.notify_one();
  }

  /// Everything that came, in order; waits so long for the first.
  std::vector<Answer> wait(std::int64_t timeout_ns) {
    std::unique_lock lock(mutex_);
    if (timeout_ns > 0) {
      arrived_.wait_for(lock, std::chrono::nanoseconds(timeout_ns),
                        [this] { return !answers_.empty(); });
    }
    return std::exchange(answers_, {});
  }

 private:
  std::mutex mutex_;
  std::condition_variable arrived_;
  std::vector<Answer> answers_;
};

}  // namespace oncelog::torture
