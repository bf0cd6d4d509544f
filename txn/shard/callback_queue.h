// The callers' completion callbacks that a store has yet to run.
//
// INVARIANTS  Callbacks run one at a time, in the order in which they were queued. None is run or
// destroyed with the queue's mutex held, so a callback may queue others.
// THREADS  any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "storage/base/thread_annotations.h"
#include "txn/shard/shard_callback.h"

namespace oncelog {

class CallbackQueue {
 public:
  using Callbacks = std::vector<std::unique_ptr<ShardCallback>>;

  void push(std::unique_ptr<ShardCallback> callback) ONCELOG_EXCLUDES(mutex_);
  /// Leaves `callbacks` empty.
  void push_all(Callbacks& callbacks) ONCELOG_EXCLUDES(mutex_);

  /// Sequentially consistent, as the shard's wake-up protocol requires.
  bool empty() const { return size_ == 0; }
  /// Runs and destroys the callbacks queued so far, and returns their number. If one throws, the
  /// later ones stay queued.
  std::size_t run_all() ONCELOG_EXCLUDES(run_mutex_, mutex_);
  /// Destroys the queued callbacks without running them.
  void drop_all() ONCELOG_EXCLUDES(mutex_);
  /// Whether the calling thread is inside `run_all` of any queue.
  static bool is_running_here();

 private:
  Mutex run_mutex_;  // taken before mutex_
  Callbacks running_ ONCELOG_GUARDED_BY(run_mutex_);
  Mutex mutex_;
  Callbacks queued_ ONCELOG_GUARDED_BY(mutex_);
  std::atomic<std::size_t> size_{0};  // of queued_
};

}  // namespace oncelog
