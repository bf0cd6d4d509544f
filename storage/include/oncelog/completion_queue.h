// Runs the callback of a call on a thread of the caller's choice; see
// docs/reference/library.md#event-loops.
//
//   log->append(std::move(batch), {}, on_queue<Result<AppendResult>>(queue, done));
//
// STABILITY  stable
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
/// LIFETIME  unless it has a `shared_inbox`, it must outlive the calls that name it. They have
/// posted when `Store::close` returns.
class CompletionQueue {
 public:
  /// The receiving end of a queue, which callbacks keep alive after the queue is destroyed.
  class SharedInbox {
   public:
    SharedInbox() = default;
    SharedInbox(const SharedInbox&) = delete;
    SharedInbox& operator=(const SharedInbox&) = delete;
    virtual ~SharedInbox() = default;
    /// As `post`, but returns `task` if the queue is destroyed, and otherwise null.
    virtual std::function<void()> offer(std::function<void()> task) = 0;
  };

  CompletionQueue() = default;
  CompletionQueue(const CompletionQueue&) = delete;
  CompletionQueue& operator=(const CompletionQueue&) = delete;
  virtual ~CompletionQueue() = default;

  /// Queues `task` to run later, in the order of the calls. It is called from any thread, and must
  /// not block, run the task or call the library.
  virtual void post(std::function<void()> task) = 0;
  /// If this is not null, `on_queue` uses it in place of `post`.
  virtual std::shared_ptr<SharedInbox> shared_inbox() { return nullptr; }
};

/// A queue with a descriptor.
///
/// LIFETIME  can be destroyed before or after the store. Callbacks that have not run by then, or
/// whose calls complete later, are destroyed without running.
/// THREADS  `poll` from one thread at a time.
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
  std::shared_ptr<CompletionQueue::SharedInbox> inbox = nullptr;

  void operator()(Outcome outcome) const { QueuedCallback(*this).hand_over(std::move(outcome)); }

  /// Posts a task that takes this object's reference to the callback, so that the posting thread
  /// cannot be left with the last one. Returns the task if the queue is destroyed.
  std::function<void()> hand_over(Outcome outcome) {
    std::function<void()> task = [done = std::move(callback),
                                  outcome = std::move(outcome)]() mutable {
      if (*done) (*done)(std::move(outcome));
    };
    if (inbox != nullptr) return inbox->offer(std::move(task));
    queue->post(std::move(task));
    return nullptr;
  }
};

/// Wraps a callback so that it runs on `queue`, once for each call that it is passed to. Its copies
/// share `done`, which is destroyed on `queue` unless the caller keeps a copy for longer. A log's
/// shard posts there directly, without the store's callback thread. The order of callbacks is kept
/// for each log and queue.
template <class Outcome>
std::function<void(Outcome)> on_queue(CompletionQueue& queue, std::function<void(Outcome)> done) {
  return QueuedCallback<Outcome>{&queue, std::make_shared<decltype(done)>(std::move(done)),
                                 queue.shared_inbox()};
}

}  // namespace oncelog
