// Queues and runs completion callbacks.
#include "txn/shard/callback_queue.h"

#include <algorithm>
#include <iterator>

namespace oncelog {
namespace {

thread_local bool running_callbacks = false;

}  // namespace

void CallbackQueue::push(std::unique_ptr<ShardCallback> callback) {
  const MutexLock lock(mutex_);
  queued_.push_back(std::move(callback));
  size_ = queued_.size();
}

void CallbackQueue::push_all(Callbacks& callbacks) {
  const MutexLock lock(mutex_);
  std::move(callbacks.begin(), callbacks.end(), std::back_inserter(queued_));
  size_ = queued_.size();
  callbacks.clear();
}

std::size_t CallbackQueue::run_all() {
  const MutexLock running(run_mutex_);
  {
    const MutexLock lock(mutex_);
    running_.swap(queued_);
    size_ = 0;
  }
  running_callbacks = true;
  auto next = running_.begin();
  try {
    while (next != running_.end()) {
      // Destroyed at once, because it may hold the last reference to a log.
      const std::unique_ptr<ShardCallback> callback = std::move(*next++);
      callback->run();
    }
  } catch (...) {
    running_callbacks = false;
    const MutexLock lock(mutex_);
    queued_.insert(queued_.begin(), std::make_move_iterator(next),
                   std::make_move_iterator(running_.end()));
    size_ = queued_.size();
    running_.clear();
    throw;
  }
  running_callbacks = false;
  const std::size_t count = running_.size();
  running_.clear();
  return count;
}

void CallbackQueue::drop_all() {
  Callbacks dropped;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  dropped.swap(queued_);
  size_ = 0;
}

bool CallbackQueue::is_running_here() {
  return running_callbacks;
}

}  // namespace oncelog
