// A shard is an event loop with one mailbox of messages and one IoQueue. The state of its logs
// changes only in messages and I/O completions, so it needs no locks.
//
// The *driver* is the thread that holds the driver token and runs the loop: the shard's own thread,
// the embedder's event loop (`poll`), or a blocking caller that finds the token free and drives
// until its own call is done. A *round* is one iteration: messages, I/O completions, timers.
//
// Only the control shard of a store runs callbacks (shard_group.h). The others pass theirs to it.
//
// INVARIANTS
//   There is one driver at a time.
//   User callbacks run only on the shard's thread or in `poll`, because a blocking caller may hold
//   a lock that a callback needs. (`drain_callbacks` also runs them if there is no thread.) They
//   run one at a time, in the order of `call_back`. They are destroyed where they run, because one
//   may own the last reference to a store.
//   No wake-up is lost:
//   * A thread that posts to an empty mailbox notifies a driver, which takes all queued messages.
//   * The poster adds its message before it reads `sleeping_`, and a driver sets `sleeping_` before
//     it reads the mailbox (both sequentially consistent). So either the driver sees the message,
//     or the poster wakes the IoQueue. A wake-up that arrives early ends the next sleep.
//   * A driver rechecks the mailbox under the token mutex when it releases the token, and the
//     poster reads `driving_` under the same mutex. So one of them notifies the shard's thread
//     (`thread_wakeup_`) or the event loop (the queue's descriptor).
//   * `release_token` hands over I/O in flight and callbacks in the same way. A driver that may not
//     run callbacks notifies the thread that may after every round.
//   * A blocking caller sleeps only while another thread drives, and releasing the token wakes one
//     such caller. So while any of them waits, a thread is driving or has been woken to drive.
//   Blocking callers that finish in the same round are woken by one system call. A sleeping caller
//   continues only once `woken_` is set, so it stays valid for the thread that took it from
//   `asleep_`.
//   A round runs only the messages that were queued at its start, so messages that post further
//   messages cannot starve completions.
// THREADS  `post`, `run_blocking`, `poll`, `call_back` from any thread; the members under "driver
// only" from a message or completion.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/stall_detector.h"

#include "storage/base/assert.h"
#include "storage/base/thread_annotations.h"
#include "storage/io/event_handle.h"
#include "storage/io/parker.h"
#include "txn/shard/append_budget.h"
#include "txn/shard/callback_queue.h"
#include "txn/shard/in_flight_io.h"
#include "txn/shard/metrics_recorder.h"
#include "txn/shard/prefetcher.h"
#include "txn/shard/shard_callback.h"
#include "txn/shard/shard_timers.h"

namespace oncelog {

class ShardInterleaver;

class Shard {
 public:
  /// `control` is null for the control shard itself. A null `executor` selects that of `io`.
  Shard(std::shared_ptr<Io> io, std::unique_ptr<IoQueue> queue, Shard* control,
        std::unique_ptr<Executor> executor);
  Shard(const Shard&) = delete;
  Shard& operator=(const Shard&) = delete;
  /// REQUIRES: the thread is stopped and the shard is not busy.
  ~Shard();

  using Message = std::function<void()>;
  /// Queues a message and wakes a driver. Any thread.
  /// `prefetcher` must stay valid until the message runs.
  void post(Message message, const Prefetcher* prefetcher = nullptr);
  /// Runs `message` at once if the calling thread drives this shard. Otherwise posts it when the
  /// caller's round has ended. REQUIRES: called by a driver.
  template <class Function>
  void dispatch(Function message) {
    if (is_driven_here()) {
      message();
    } else {
      post_after_round(std::move(message));
    }
  }
  /// Whether the calling thread is inside a round of this shard.
  bool is_driven_here() const;
  bool is_control() const { return &control_ == this; }
  class Waiter;
  /// Posts `start` and blocks until it, or work that it started, calls `Waiter::finish`. Drives the
  /// shard meanwhile if the token is free. kInvalidArgument inside a callback. Any thread.
  Status run_blocking(const std::function<void(Waiter&)>& start);

  bool has_thread() const { return has_thread_; }
  /// Identifies the callbacks that the shard's thread is running; 0 if there are none. Meanwhile it
  /// cannot drive. Any thread.
  std::uint64_t callback_run();

  /// Waits for the callbacks queued so far, and for those of the calls that they make. They run on
  /// the shard's thread, or on the caller's if there is none. kInvalidArgument inside a callback.
  Status drain_callbacks();
  /// Destroys the queued callbacks without running them, at the shutdown of a store with no thread.
  void drop_callbacks() { callbacks_.drop_all(); }
  /// For Driver::kCaller: drives the shard, then runs the callbacks. Returns 0 inside a callback.
  std::size_t poll(std::int64_t timeout_ns);
  int native_handle();

  /// Runs `tick` on the driver about every `interval_ms` (0: never). Call before the first message.
  void add_tick(std::int64_t interval_ms, std::function<void()> tick);
  /// The driver calls `warn` after a long round. Call before the first message.
  void on_stall(std::function<void(const std::string&)> warn) { warn_of_stall_ = std::move(warn); }
  /// Any thread. It measures nothing in the simulator.
  StallDetector& stalls() { return stalls_; }
  /// Names the device of the shard's commits. Call before the first message.
  void set_device(IoScheduler* scheduler, DeviceCostMeter& meter) {
    in_flight_.set_device(scheduler, meter);
  }
  /// Starts the shard's thread. Call once, after `add_tick`. Without a thread, callers drive.
  Status start_thread();
  /// Instead of `start_thread`: lets timers make `native_handle` readable.
  Status prepare_event_loop();
  /// Waits for the thread, which ends when nothing is queued or in flight.
  void stop_thread();

  // ---- while one thread runs all shards: in the simulator, and at shutdown
  /// Blocking calls and `poll` then run `interleaver` instead of this shard alone.
  void set_interleaver(ShardInterleaver* interleaver) { interleaver_ = interleaver; }
  /// Returns the number of messages and completions handled.
  std::size_t run_round(std::int64_t timeout_ns) {
    return drive_once(timeout_ns, DriverKind::kBlockingCaller);
  }
  bool has_messages() const { return mailbox_size_ > 0; }
  bool has_io() const { return in_flight_.count() > 0; }
  bool is_busy() const { return has_work() || background_count_ > 0; }
  /// Shortens a timeout to the next timer.
  std::int64_t bounded_timeout(std::int64_t timeout_ns) const;

  // ---- driver only
  using IoDone = InFlightIo::Done;
  /// Keeps `owner` alive until `done` has run.
  void submit(IoRequest request, std::shared_ptr<void> owner, IoDone done) {
    in_flight_.submit(std::move(request), std::move(owner), std::move(done));
  }
  /// Starts the submitted requests now, so that they overlap with the rest of the round.
  void start_io() { in_flight_.start(driver_); }
  /// Runs `work` on `executor`, by default the shard's, and then posts `then`.
  void background(std::function<void()> work, Message then, Executor* executor = nullptr);
  /// Runs `message` at monotonic time `at_ns` or soon after, unless the shard is destroyed first.
  void post_at(std::int64_t at_ns, Message message) { timers_.add(at_ns, std::move(message)); }
  std::size_t background_count() const { return background_count_; }
  /// Runs `message` after the current batch of messages or completions, so that appends that arrive
  /// together share a write. Keeps `owner` alive until then.
  void at_round_end(std::shared_ptr<void> owner, Message message) {
    at_round_end_.push_back({std::move(owner), std::move(message)});
  }

  /// Runs `message` once the round's callbacks are queued, so that nothing that it causes on
  /// another shard can overtake them. It must not start work on this shard except by `post`.
  void after_round(Message message) {
    ONCELOG_ASSERT(is_driven_here());
    after_round_.push_back(std::move(message));
  }
  using Callback = ShardCallback;
  /// Queues a user callback. Any thread.
  void call_back(std::unique_ptr<Callback> callback);
  void call_back(Message callback);
  /// For a callback that only posts to a CompletionQueue: runs it on this thread, at the end of the
  /// round if there is one.
  static void forward(Message callback);

  Io& io() { return *io_; }
  MetricsRecorder& metrics() { return metrics_; }
  AppendBudget& append_budget() { return append_budget_; }
  /// Whether the calling thread is running callbacks or driving any shard, and so must not block.
  static bool in_callback();

 private:
  struct AtRoundEnd {
    std::shared_ptr<void> owner;
    Message message;
  };

  /// Runs one round. Does not sleep if `own`, the driver's own blocking call, has finished, or if
  /// callbacks are queued that this driver runs afterwards.
  std::size_t drive_once(std::int64_t timeout_ns, DriverKind driver, const Waiter* own = nullptr);
  struct Mail {
    Message run;
    const Prefetcher* prefetcher = nullptr;
  };

  bool enqueue(Message&& message, const Prefetcher* prefetcher = nullptr);
  void post_after_round(Message message);
  std::size_t run_messages();
  void end_round(DriverKind driver);
  void sleep(Waiter& waiter, std::unique_lock<std::mutex> lock);
  void wake(Waiter* waiter);
  void wake_finished();
  std::size_t run_callbacks();
  void drain_callbacks_once();
  void thread_main();
  bool has_work() const;
  bool goes_first() const;
  Waiter* release_token(bool work_is_left, bool callbacks_are_left);
  void notify_callback_runner();
  void wait_for_token(std::unique_lock<std::mutex>& lock, std::int64_t timeout_ns);
  void set_alarm(std::int64_t at_ns);
  void signal_event_loop();
  void publish_round();

  AppendBudget append_budget_;
  std::shared_ptr<Io> io_;
  std::unique_ptr<IoQueue> queue_;
  Shard& control_;
  const std::unique_ptr<Executor> executor_;
  ShardInterleaver* interleaver_ = nullptr;
  MetricsRecorder metrics_;

  Mutex mailbox_mutex_;
  std::vector<Mail> mailbox_ ONCELOG_GUARDED_BY(mailbox_mutex_);
  std::atomic<std::size_t> mailbox_size_{0};
  std::atomic<bool> sleeping_{false};  // the driver is in, or about to enter, a sleeping poll

  std::mutex token_mutex_;
  std::condition_variable thread_wakeup_;
  std::condition_variable poller_wakeup_;  // the token is free, or callbacks are queued
  std::unique_ptr<TimedHandle> handle_;    // null without an event loop
  bool is_handle_watched_ = false;         // guarded by token_mutex_
  bool has_unsignalled_work_ = false;      // likewise
  std::optional<std::int64_t> alarm_ns_;   // guarded by token_mutex_; none: must be set again
  bool driving_ = false;                   // guarded by token_mutex_
  bool stopping_ = false;                  // guarded by token_mutex_
  std::vector<Waiter*> asleep_;            // guarded by token_mutex_
  std::uint32_t next_wake_bit_ = 1;        // guarded by token_mutex_; waiters may share a bit
  BitsetFutex futex_;                      // blocking callers sleep on it

  CallbackQueue callbacks_;

  // driver only
  DriverKind driver_ = DriverKind::kPoller;  // of the current round
  InFlightIo in_flight_;
  std::size_t background_count_ = 0;
  std::atomic<std::size_t> posters_{0};  // executor tasks that still touch this shard
  std::vector<Mail> running_;
  std::vector<AtRoundEnd> at_round_end_;
  std::vector<Message> after_round_;
  std::vector<Message> forwarded_;
  CallbackQueue::Callbacks staged_;  // so that a round locks the callback queue only once
  std::vector<Waiter*> finished_;    // blocking calls that ended in this round
  bool io_went_first_ = false;       // the last round skipped the messages

  StallDetector stalls_;
  std::function<void(const std::string&)> warn_of_stall_;
  ShardTimers timers_;
  std::int64_t thread_waits_until_ns_ = 0;  // guarded by token_mutex_; 0 if it is not waiting
  std::uint64_t callback_runs_ = 0;         // guarded by token_mutex_; odd during a run
  std::atomic<bool> has_thread_{false};
  std::thread thread_;
};

/// One blocking call, on its caller's stack.
class Shard::Waiter {
 public:
  explicit Waiter(Shard& shard) : shard_(shard) {}
  /// Completes the call. Call it once, from any shard's driver. The caller resumes after the round.
  void finish() {
    shard_.dispatch([this] { shard_.finished_.push_back(this); });
  }

 private:
  friend class Shard;
  static constexpr std::size_t kAwake = static_cast<std::size_t>(-1);

  Shard& shard_;
  std::uint32_t wake_bit_ = 0;        // selects this waiter in a futex wake
  std::size_t sleep_index_ = kAwake;  // in asleep_; guarded by token_mutex_
  // The waiter may be destroyed as soon as `done_` is set, or `woken_` if it was asleep.
  std::atomic<bool> done_{false};
  std::atomic<bool> woken_{false};
};

}  // namespace oncelog
