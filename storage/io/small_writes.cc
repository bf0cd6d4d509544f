// Small writes: shared between the driver and one thread.
#include "storage/io/small_writes.h"

#include <iterator>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/blocking_transfer.h"
#include "storage/io/request_check.h"

namespace oncelog {
namespace {

/// Some microseconds: about as long as the thread takes for the write that it has in hand.
constexpr int kLooksMax = 2000;
constexpr int kRoundsPerStartAttempt = 256;

IoCompletion make_small_write(IoRequest request) {
  const Transfer transfer(request.kind, request_bytes(request));
  return execute(std::move(request), transfer);
}

}  // namespace

SmallWrites::~SmallWrites() {
  ONCELOG_ASSERT(added_.empty());
  ONCELOG_ASSERT(lent_ == 0);
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  work_to_do_.notify_one();
  thread_.join();
}

void SmallWrites::make(std::vector<IoCompletion>& done) {
  if (added_.size() < kSharedMin || !share()) {
    for (IoRequest& request : added_)
      done.push_back(make_small_write(std::move(request)));
    added_.clear();
    return;
  }
  const std::size_t count = shared_.size();
  std::size_t mine = 0;
  for (std::size_t i = next_++; i < count; i = next_++, ++mine)
    done.push_back(make_small_write(std::move(shared_[i])));
  lent_ += count - mine;
  for (int i = 0; lent_ > 0 && helping_ && i < kLooksMax; ++i) {
  }
}

/// Lets the thread take from what was added, too. False when there is none, or it is held up.
bool SmallWrites::share() {
  if (rounds_alone_ > 0 && --rounds_alone_ > 0) return false;
  if (!thread_.joinable()) {
    Result<std::thread> started = start_background_thread("oncelog-writes", [this] { help(); });
    if (!started.ok()) {
      rounds_alone_ = kRoundsPerStartAttempt;
      return false;
    }
    thread_ = std::move(started).value();
  }
  {
    const std::lock_guard lock(mutex_);
    if (helping_) return false;
    shared_.clear();
    shared_.swap(added_);
    next_ = 0;
    helping_ = true;
  }
  work_to_do_.notify_one();
  return true;
}

void SmallWrites::take(std::vector<IoCompletion>& done) {
  if (lent_ == 0) return;
  const std::lock_guard lock(mutex_);
  lent_ -= made_.size();
  std::move(made_.begin(), made_.end(), std::back_inserter(done));
  made_.clear();
  driver_away_ = lent_ > 0;
}

void SmallWrites::help() {
  std::vector<IoCompletion> made;
  std::unique_lock lock(mutex_);
  for (;;) {
    work_to_do_.wait(lock, [this] { return stopping_ || helping_; });
    if (!helping_) return;
    lock.unlock();
    for (std::size_t i = next_++; i < shared_.size(); i = next_++)
      made.emplace_back(make_small_write(std::move(shared_[i]))).path = IoPath::kWorker;
    lock.lock();
    std::move(made.begin(), made.end(), std::back_inserter(made_));
    made.clear();
    helping_ = false;
    if (!std::exchange(driver_away_, false)) continue;  // it looks before it sleeps
    lock.unlock();
    call_driver_();
    lock.lock();
  }
}

}  // namespace oncelog
