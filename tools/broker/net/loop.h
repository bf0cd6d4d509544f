// One thread of events. A broker has a main loop and network loops; see
// docs/internals/architecture.md#the-brokers-threads. "The loop" of a class is the main one unless
// it says more.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "oncelog/completion_queue.h"

namespace oncelog::tools::broker {

/// Tasks run one after another on the loop's thread, so what they share needs no lock. They must
/// not wait: what blocks goes through `block`.
///
/// THREADS  `post` and `now_ms` from any thread, everything else from the loop's.
class Loop : public CompletionQueue {
 public:
  using Task = std::function<void()>;
  using Timer = std::uint64_t;  ///< > 0

  /// The wall clock, in ms since the Unix epoch; may jump.
  virtual std::int64_t now_ms() = 0;
  /// See `StallDetector::longest_ns`. Any thread. A simulated loop measures nothing.
  virtual std::int64_t longest_iteration_ns() const { return 0; }

  /// Runs `task` once, `ms` from now (not by the wall clock).
  virtual Timer after(std::int64_t ms, Task task) = 0;
  /// Does nothing when the timer's task has run or it was cancelled before.
  virtual void cancel(Timer timer) = 0;
  /// Runs `work`, which may wait, on a thread of a small pool, and then `done` here.
  virtual void block(Task work, Task done) = 0;
  /// As `block`, on the pool with this name. Work that waits for a disk names the data directory,
  /// so that a stalled disk occupies only its own threads.
  virtual void block_on(const std::string& /*pool*/, Task work, Task done) {
    block(std::move(work), std::move(done));
  }
};

/// `then`, for a library call that answers once, on a thread of its own: it runs on the loop, and
/// is destroyed there, with what it holds.
template <class Answer>
std::function<void(Answer)> on_loop(Loop& loop, std::function<void(Answer)> then) {
  return on_queue(loop, std::move(then));
}

/// Runs `task` on `target`: at once if that is `current`, the caller's loop.
inline void run_on(Loop& target, const Loop& current, Loop::Task task) {
  if (&target == &current) return task();
  target.post(std::move(task));
}

}  // namespace oncelog::tools::broker
