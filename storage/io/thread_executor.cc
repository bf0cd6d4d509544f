// Executor on a pool of threads.
#include "storage/io/thread_executor.h"

#include <algorithm>
#include <utility>

namespace oncelog {

Result<std::unique_ptr<ThreadExecutor>> ThreadExecutor::create(std::size_t threads) {
  std::unique_ptr<ThreadExecutor> executor(new ThreadExecutor);
  ThreadExecutor& self = *executor;
  ONCELOG_TRY_ASSIGN(executor->threads_, start_background_threads(
                                             threads, "oncelog-bg", [&self] { self.work(); },
                                             [&self] { self.stop(); }));
  return executor;
}

Result<std::unique_ptr<ThreadExecutor>> ThreadExecutor::create_growing(std::size_t threads_max) {
  ONCELOG_TRY_ASSIGN(std::unique_ptr<ThreadExecutor> executor, create(1));
  executor->threads_max_ = threads_max;
  return executor;
}

ThreadExecutor::~ThreadExecutor() {
  stop();
  for (std::thread& thread : threads_)
    thread.join();
  while (callers_ > 0)  // a task can end, and cause this call, before its `run` has returned
    std::this_thread::yield();
}

void ThreadExecutor::stop() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  work_to_do_.notify_all();
}

void ThreadExecutor::run(std::function<void()> task) {
  ++callers_;
  enqueue(std::move(task));
  work_to_do_.notify_one();  // unlocked, or the worker would wake only to wait for the mutex
  --callers_;
}

void ThreadExecutor::enqueue(std::function<void()> task) {
  const std::lock_guard lock(mutex_);
  waiting_.push_back(std::move(task));
  ++unfinished_;
  if (stopping_ || threads_.size() >= std::min(unfinished_, threads_max_)) return;
  const ThreadOrigin::Scope scope(origin_);
  Result<std::thread> started = start_background_thread("oncelog-bg", [this] { work(); });
  if (started.ok()) threads_.push_back(std::move(started).value());
}

std::size_t ThreadExecutor::thread_count() {
  const std::lock_guard lock(mutex_);
  return threads_.size();
}

void ThreadExecutor::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    work_to_do_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    if (waiting_.empty()) return;  // stopping; a busy worker runs the tasks that it adds
    std::function<void()> task = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    task();
    task = nullptr;  // destroys its captures outside the lock
    lock.lock();
    --unfinished_;
  }
}

}  // namespace oncelog
