// The threads of a store that validate compressed batches. They start on first use.
//
// THREADS  any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <mutex>
#include <thread>

#include "oncelog/io.h"

#include "storage/io/thread_executor.h"

namespace oncelog {

class CodecWorkers {
 public:
  /// Batches that decompress to more share one thread, which bounds their memory and keeps them
  /// from delaying the others.
  static constexpr std::int64_t kOrdinaryBytesMax = 8 << 20;

  explicit CodecWorkers(const Io& io) : has_threads_(io.has_threads()) {}

  /// Null if no thread can be started.
  Executor* get(bool for_large_batch) {
    const std::lock_guard lock(mutex_);
    std::unique_ptr<ThreadExecutor>& pool = for_large_batch ? large_ : ordinary_;
    if (pool || !has_threads_) return pool.get();
    const ThreadOrigin::Scope scope(origin_);
    auto created = ThreadExecutor::create_growing(
        for_large_batch ? 1 : std::max(std::thread::hardware_concurrency(), 1U));
    if (created.ok()) pool = std::move(created).value();
    return pool.get();
  }

 private:
  const bool has_threads_;
  const ThreadOrigin origin_;
  std::mutex mutex_;
  std::unique_ptr<ThreadExecutor> ordinary_;
  std::unique_ptr<ThreadExecutor> large_;
};

}  // namespace oncelog
