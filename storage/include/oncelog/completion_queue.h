// Runs the callback of a call on a thread of the caller's choice; see docs/guides/event-loops.md.
//
//   log->append(std::move(batch), {}, on_queue<Result<AppendResult>>(queue, done));
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

#include "oncelog/result.h"

namespace oncelog {

/// The destination of callbacks. An event loop implements it, or watches a `PolledQueue`.
///
/// LIFETIME  must outlive the calls that name it. They have posted when `Store::close` returns.
class CompletionQueue {
 public:
  CompletionQueue() = default;
  CompletionQueue(const CompletionQueue&) = delete;
  CompletionQueue& operator=(const CompletionQueue&) = delete;
  virtual ~CompletionQueue() = default;

  /// Queues `task` to run later, in the order of the calls. It is called from any thread, and must
  /// not block, run the task or call the library.
  virtual void post(std::function<void()> task) = 0;
};

/// A queue with a descriptor.
///
/// THREADS  `poll` from one thread at a time. Destruction drops the tasks that have not run.
class PolledQueue : public CompletionQueue {
 public:
  /// Errors:
  /// - kIo: no descriptor is available.
  static Result<std::unique_ptr<PolledQueue>> create();

  /// Runs the queued tasks, and returns their number. Waits up to `timeout_ns` for the first; a
  /// negative value sets no limit. A signal ends the wait. If a task throws, the later ones stay
  /// queued.
  virtual std::size_t poll(std::int64_t timeout_ns) = 0;
  /// Readable while tasks are queued.
  virtual int native_handle() const noexcept = 0;
};

/// The callable that `on_queue` returns. The store recognizes this type.
template <class Outcome>
struct QueuedCallback {
  CompletionQueue* queue = nullptr;
  std::shared_ptr<std::function<void(Outcome)>> callback;

  void operator()(Outcome outcome) const {
    queue->post([done = std::exchange(*callback, nullptr), outcome = std::move(outcome)]() mutable {
      if (done) done(std::move(outcome));
    });
  }
};

/// Wraps the callback of one asynchronous call, so that it runs and is destroyed on `queue`. A
/// log's shard posts it there directly, without the store's callback thread. The order of callbacks
/// is kept for each log and queue.
template <class Outcome>
std::function<void(Outcome)> on_queue(CompletionQueue& queue, std::function<void(Outcome)> done) {
  return QueuedCallback<Outcome>{&queue, std::make_shared<decltype(done)>(std::move(done))};
}

}  // namespace oncelog
