// Divides small writes between the driver and one helper thread.
#include "storage/io/small_writes.h"

#include <iterator>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/blocking_transfer.h"
#include "storage/io/request_check.h"

namespace oncelog {
namespace {

/// Spins for a few microseconds, which is about as long as the helper needs for its current write.
constexpr int kSpinsMax = 2000;
constexpr int kRoundsPerStartAttempt = 256;

IoCompletion execute_small_write(IoRequest request) {
  const Transfer transfer(request.kind, request_bytes(request));
  return execute(std::move(request), transfer);
}

}  // namespace

SmallWrites::~SmallWrites() {
  ONCELOG_ASSERT(added_.empty());
  ONCELOG_ASSERT(claimed_by_helper_ == 0);
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  work_to_do_.notify_one();
  thread_.join();
}

void SmallWrites::add(IoRequest request) {
  ONCELOG_ASSERT(request.kind == IoRequest::Kind::kWrite && request.file != nullptr);
  added_.push_back(std::move(request));
}

void SmallWrites::execute_all(std::vector<IoCompletion>& done) {
  if (added_.size() < kSharedMin || !share()) {
    for (IoRequest& request : added_)
      done.push_back(execute_small_write(std::move(request)));
    added_.clear();
    return;
  }
  const std::size_t count = shared_.size();
  std::size_t executed_here = 0;
  for (std::size_t i = next_++; i < count; i = next_++, ++executed_here)
    done.push_back(execute_small_write(std::move(shared_[i])));
  claimed_by_helper_ += count - executed_here;
  for (int i = 0; claimed_by_helper_ > 0 && helper_busy_ && i < kSpinsMax; ++i) {
  }
}

/// Offers the added writes to the helper. Returns false if it cannot be started or is still busy.
bool SmallWrites::share() {
  if (rounds_alone_ > 0 && --rounds_alone_ > 0) return false;
  if (!thread_.joinable()) {
    const ThreadOrigin::Scope scope(origin_);
    Result<std::thread> started =
        start_background_thread("oncelog-writes", [this] { run_helper(); });
    if (!started.ok()) {
      rounds_alone_ = kRoundsPerStartAttempt;
      return false;
    }
    thread_ = std::move(started).value();
  }
  {
    const std::lock_guard lock(mutex_);
    if (helper_busy_) return false;
    shared_.clear();
    shared_.swap(added_);
    next_ = 0;
    helper_busy_ = true;
  }
  work_to_do_.notify_one();
  return true;
}

void SmallWrites::collect(std::vector<IoCompletion>& done) {
  if (claimed_by_helper_ == 0) return;
  const std::lock_guard lock(mutex_);
  claimed_by_helper_ -= completed_.size();
  std::move(completed_.begin(), completed_.end(), std::back_inserter(done));
  completed_.clear();
  driver_needs_wake_ = claimed_by_helper_ > 0;
}

void SmallWrites::run_helper() {
  std::vector<IoCompletion> completed;
  std::unique_lock lock(mutex_);
  for (;;) {
    work_to_do_.wait(lock, [this] { return stopping_ || helper_busy_; });
    if (!helper_busy_) return;
    lock.unlock();
    for (std::size_t i = next_++; i < shared_.size(); i = next_++)
      completed.emplace_back(execute_small_write(std::move(shared_[i]))).path = IoPath::kWorker;
    lock.lock();
    std::move(completed.begin(), completed.end(), std::back_inserter(completed_));
    completed.clear();
    helper_busy_ = false;
    if (!std::exchange(driver_needs_wake_, false)) continue;  // the driver checks before it sleeps
    lock.unlock();
    wake_driver_();
    lock.lock();
  }
}

}  // namespace oncelog
