// Executor on a pool of threads.
//
// THREADS  `run` from any thread, including a task. The destructor waits for all tasks, including
// those that they add, and must not be called from a task.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "oncelog/io.h"

#include "storage/io/background_thread.h"

namespace oncelog {

class ThreadExecutor final : public Executor {
 public:
  static Result<std::unique_ptr<ThreadExecutor>> create(std::size_t threads);
  /// Starts with one thread, and adds one whenever a task would have to wait.
  static Result<std::unique_ptr<ThreadExecutor>> create_growing(std::size_t threads_max);
  ThreadExecutor(const ThreadExecutor&) = delete;
  ThreadExecutor& operator=(const ThreadExecutor&) = delete;
  ~ThreadExecutor() override;
  void run(std::function<void()> task) override;
  std::size_t thread_count();

 private:
  ThreadExecutor() = default;
  void enqueue(std::function<void()> task);
  void work();
  void stop();

  const ThreadOrigin origin_;
  std::atomic<int> callers_ = 0;  // of `run`
  std::mutex mutex_;              // guards the members below
  std::condition_variable work_to_do_;
  std::deque<std::function<void()>> waiting_;
  std::size_t unfinished_ = 0;   // waiting or running
  std::size_t threads_max_ = 0;  // 0: the pool does not grow
  bool stopping_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace oncelog
