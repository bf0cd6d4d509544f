// Sleeps until a long poll ends, and drives the shard only if no other thread can.
#include "txn/log/blocking_poll.h"

#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// A callback that runs for longer may be waiting for a lock that the caller holds.
constexpr std::chrono::milliseconds kCallbackPatience{250};

class PendingPoll {
 public:
  /// On a driver.
  void finish(Result<WaitOutcome> outcome) {
    const std::lock_guard lock(mutex_);
    outcome_ = std::move(outcome);
    is_finished_ = true;
    finished_.notify_one();
    if (waiter_ != nullptr) waiter_->finish();
  }

  Result<WaitOutcome> wait(LogCore& log) {
    for (std::uint64_t last_run = 0; log.shard().has_thread();) {
      if (sleep()) return outcome_;
      const std::uint64_t run = log.shard().callback_run();
      if (std::exchange(last_run, run) == run && run != 0) break;
    }
    ONCELOG_TRY(log.route().run_blocking([this](Shard::Waiter& waiter) {
      const std::lock_guard lock(mutex_);
      waiter_ = &waiter;
      if (is_finished_) waiter.finish();
    }));
    return outcome_;
  }

 private:
  bool sleep() {
    std::unique_lock lock(mutex_);
    return finished_.wait_for(lock, kCallbackPatience, [this] { return is_finished_; });
  }

  std::mutex mutex_;
  std::condition_variable finished_;
  bool is_finished_ = false;
  Result<WaitOutcome> outcome_ = WaitOutcome::kCancelled;
  Shard::Waiter* waiter_ = nullptr;
};

}  // namespace

Result<WaitOutcome> wait_for_poll(LogCore& log, const std::function<void(PollDone)>& start) {
  if (!log.shard().has_thread()) return wait_for<WaitOutcome>(log.route(), start);
  const auto pending = std::make_shared<PendingPoll>();
  log.route().post([start, pending] {
    start([pending](Result<WaitOutcome> outcome) { pending->finish(std::move(outcome)); });
  });
  return pending->wait(log);
}

}  // namespace oncelog
