// Runs the blocking work of a log on the executor, and reports when the log is idle.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "oncelog/result.h"

#include "txn/log/state/hot_state.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_timer.h"
#include "txn/log/state/task.h"
#include "txn/shard/file_update.h"

namespace oncelog {

using Done = std::function<void(Status)>;

/// Whether a task failed for lack of descriptors or memory.
bool failed_by_shortage(const Status& status);

class LogTasks {
 public:
  /// `is_writer_idle` reports whether the log has no write, sync or roll pending. It is called only
  /// while something waits for that.
  LogTasks(HotState& hot, const LogEnvironment& env, LogTimer& timer,
           std::function<bool()> is_writer_idle)
      : hot_(hot), env_(env), timer_(timer), is_writer_idle_(std::move(is_writer_idle)) {}

  /// Names the object that contains all parts of the log. Call before any other method.
  void set_owner(std::weak_ptr<void> owner) { owner_ = std::move(owner); }
  /// Keeps all parts of the log alive, for a callback that captures one of them.
  std::shared_ptr<void> keep_alive() const { return owner_.lock(); }

  /// Starts an operation, which keeps the log alive. Its arguments must be passed by value.
  template <class T>
  void start(Task<T> task, std::function<void(std::type_identity_t<T>)> done = nullptr) const {
    start_task(keep_alive(), std::move(task), std::move(done));
  }
  /// `run_retrying` for a task. `work` may use the task's variables.
  Task<Status> on_executor(std::function<Status()> work);
  /// `when_idle` for a task.
  auto until_idle() {
    return completion<Signal>([this](const auto& then) { when_idle(then); });
  }

  /// Counts a wait as a running task, until the returned callback has been called on the driver.
  /// Every wait of a background operation must be counted, or a reload could overtake it.
  Done track(Done done);
  /// Runs `work` on the store's executor, or on `executor`. It is repeated while the disk is full
  /// and the reserve has space to release, so it must be safe to repeat.
  void run(std::function<Status()> work, Done done, Executor* executor = nullptr);
  /// As `run`, and repeats `work` for a third of a second while descriptors or memory are short.
  /// The log is busy between attempts, but other tasks may overtake this one.
  void run_retrying(std::function<Status()> work, Done done, Executor* executor = nullptr);
  /// Changes files through the CheckpointQueue, with the retries of `run_retrying`.
  /// `finish` runs on the executor once they are durable.
  void save(PlanUpdate plan, Done done, std::function<Status()> finish = nullptr,
            bool is_append = false);
  /// Writes the data directory's offset checkpoints, together with the shard's other logs.
  void write_offset_checkpoints(Done done);
  /// Appends are waiting: starts the queued saves of this log ahead of those of other logs.
  void expedite_saves() { env_.checkpoints->expedite(this); }
  /// Whether a task has ever failed, which may have left a rename that is not durable.
  bool any_failed() const { return any_failed_; }
  /// The log is abandoned: tasks that wait for another attempt return their last error.
  void stop_retrying() { may_retry_ = false; }
  bool busy() const { return running_ > 0; }

  /// Runs `then` once nothing is queued, in flight or being saved. REQUIRES: the log is paused or
  /// has ended, so that no new work can keep it busy.
  void when_idle(std::function<void()> then);
  /// Call when the writer may have become idle. Also wakes the timer, by `wake_ns`.
  void check_idle(std::int64_t wake_ns = kNextTick);

  /// Whether the log is linked to another file system than its data directory's.
  bool is_linked() const { return hot_.is_linked; }
  void set_linked(bool is_linked) { hot_.is_linked = is_linked; }
  /// A linked log must not occupy the threads that other logs wait for.
  Executor* executor_for(Executor* usual) const;

 private:
  struct RetriedTask {
    std::function<Status()> work;
    Done done;
    std::size_t retries = 0;
    Executor* executor = nullptr;
  };

  void attempt(const std::shared_ptr<RetriedTask>& task);
  bool idle() const { return !busy() && is_writer_idle_(); }

  HotState& hot_;
  const LogEnvironment& env_;
  LogTimer& timer_;
  const std::function<bool()> is_writer_idle_;
  std::weak_ptr<void> owner_;
  std::size_t running_ = 0;
  bool may_retry_ = true;
  bool any_failed_ = false;
};

}  // namespace oncelog
