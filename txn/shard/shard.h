// A shard: one queue of messages, one IoQueue, one driver at a time. All state of the logs it owns
// changes in messages and completions, so that state needs no locks.
//
// Whoever holds the driver token runs the shard: the store's thread, the caller's event loop
// (`poll`), or a blocking caller that finds the token free and drives until its own work is done.
//
// Only the control shard of a store runs callbacks (shard_group.h). The others pass theirs to it.
//
// INVARIANTS
//   One driver at a time. Callbacks of callers run only on the store's thread or in `poll`: a
//   blocking caller that drives may hold a lock that a callback wants. (`drain_callbacks` runs them
//   where there is no store thread.) They run one after another, in the order of `call_back`.
//   A caller's callback is also destroyed there: it may own the last reference to a store.
//   Nothing is forgotten. Why a message M is run by someone:
//     Whoever puts a message into an empty mailbox tells a driver, who takes all that is there.
//     M enters the mailbox before its poster looks at `sleeping_`; a driver sets `sleeping_` before
//     it looks at the mailbox (both sequentially consistent). So a driver on its way to sleep sees
//     M, or the poster sees it and wakes its queue; a wake that comes early ends the next sleep.
//     A driver that does not sleep looks again under the token mutex when it lets go (`let_go`);
//     the poster looks at `driving_` under the same mutex. So M is seen by the one or the other,
//     which tells the store's thread (`thread_called_`) or the event loop (the queue's descriptor).
//   The same holds for operations in flight and for callbacks: `let_go` hands all three on, and a
//   driver that may not run callbacks tells those who may after every round.
//   A blocking caller sleeps only while someone else drives, and a driver that lets go wakes one of
//   them to take the token. So while one of them waits somebody drives, or was woken to do so.
//   Callers whose work has ended together are woken by one call. A caller that sleeps goes on only
//   when it was called, so that whoever took it from `asleep_` finds it there.
//   A round takes the mailbox as it is: messages that post messages cannot keep completions
//   waiting.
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
#include <thread>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "storage/io/event_handle.h"
#include "storage/io/parker.h"
#include "txn/shard/callback_queue.h"
#include "txn/shard/in_flight_io.h"
#include "txn/shard/metrics_recorder.h"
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
  void post(Message message);
  /// Runs `message` at once if the calling thread drives this shard. Otherwise posts it when the
  /// caller's round has ended. REQUIRES: called by a driver.
  void dispatch(Message message);
  /// Whether the calling thread is inside a round of this shard.
  bool is_driven_here() const;
  bool is_control() const { return &control_ == this; }
  /// Queues a message and waits until `finish` was called by it or by what it started; drives
  /// itself when nobody does. kInvalidArgument inside a callback. Any thread.
  class Waiter;
  Status run_blocking(const std::function<void(Waiter&)>& start);

  /// Returns once every callback queued so far has run, and the answers to what those called: by
  /// the store's thread, or here when there is none. kInvalidArgument inside a callback.
  Status drain_callbacks();
  /// Destroys callbacks that nobody will run: without a thread, when the store goes away.
  void drop_callbacks() { callbacks_.drop_all(); }
  /// Driver::kCaller: one round, then callbacks. 0 inside a callback.
  std::size_t poll(std::int64_t timeout_ns);
  int native_handle();

  /// Before the first message: runs `tick` on the driver about every `interval_ms` (0: never).
  void add_tick(std::int64_t interval_ms, std::function<void()> tick);
  /// Starts the store's thread, once, after `add_tick`. Without it callers drive.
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
  /// Keeps `owner` until `done` has run.
  void submit(IoRequest request, std::shared_ptr<void> owner, IoDone done) {
    in_flight_.submit(std::move(request), std::move(owner), std::move(done));
  }
  /// Runs `work` on the executor, or on that one, and then `then` as a message.
  void background(std::function<void()> work, Message then, Executor* executor = nullptr);
  /// Runs `message` at that time of the monotonic clock or soon after; not if the shard goes first.
  void post_at(std::int64_t at_ns, Message message) { timers_.add(at_ns, std::move(message)); }
  std::size_t background_count() const { return background_count_; }
  /// Runs `message` when the messages or completions at hand have run, so that what came together
  /// is written together. Keeps `owner` until then.
  void at_round_end(std::shared_ptr<void> owner, Message message) {
    at_round_end_.push_back({std::move(owner), std::move(message)});
  }

  /// Runs `message` once the round's callbacks are queued, so that nothing that it causes on
  /// another shard can overtake them. It must not start work on this shard except by `post`.
  void after_round(Message message) { after_round_.push_back(std::move(message)); }
  using Callback = ShardCallback;
  /// Queues a caller's callback. Any thread.
  void call_back(std::unique_ptr<Callback> callback);
  void call_back(Message callback);

  Io& io() { return *io_; }
  MetricsRecorder& metrics() { return metrics_; }
  /// Whether the calling thread is running callbacks or driving, of any shard: it must not wait.
  static bool in_callback();

 private:
  struct AtRoundEnd {
    std::shared_ptr<void> owner;
    Message message;
  };

  /// One round. A driver that runs callbacks afterwards does not sleep while some are queued, and
  /// one whose own call has ended (`own`) does not sleep at all.
  std::size_t drive_once(std::int64_t timeout_ns, DriverKind driver, const Waiter* own = nullptr);
  bool put(Message message);
  std::size_t run_messages();
  void end_round(DriverKind driver);
  void sleep(Waiter& waiter, std::unique_lock<std::mutex> lock);
  void call(Waiter* waiter);
  void wake_finished();
  void drain_callbacks_once();
  void thread_main();
  bool has_work() const;
  Waiter* let_go(bool work_is_left, bool callbacks_are_left);
  void announce_callbacks();
  void wait_for_token(std::unique_lock<std::mutex>& lock, std::int64_t timeout_ns);
  void set_alarm(std::int64_t at_ns);
  void publish_round();

  std::shared_ptr<Io> io_;
  std::unique_ptr<IoQueue> queue_;
  Shard& control_;
  const std::unique_ptr<Executor> executor_;
  ShardInterleaver* interleaver_ = nullptr;
  MetricsRecorder metrics_;

  Mutex mailbox_mutex_;
  std::vector<Message> mailbox_ ONCELOG_GUARDED_BY(mailbox_mutex_);
  std::atomic<std::size_t> mailbox_size_{0};
  std::atomic<bool> sleeping_{false};  // the driver is in, or about to enter, a sleeping poll

  std::mutex token_mutex_;
  std::condition_variable thread_called_;
  std::condition_variable poller_called_;  // the token is free, or callbacks are queued
  std::unique_ptr<TimedHandle> handle_;    // null without an event loop
  bool is_handle_watched_ = false;         // guarded by token_mutex_
  std::optional<std::int64_t> alarm_ns_;   // guarded by token_mutex_; none: must be set again
  bool driving_ = false;                   // guarded by token_mutex_
  bool stopping_ = false;                  // guarded by token_mutex_
  std::vector<Waiter*> asleep_;            // guarded by token_mutex_
  std::uint32_t next_sign_ = 1;  // guarded by token_mutex_; several callers may have the same
  Bell bell_;                    // where they sleep

  CallbackQueue callbacks_;

  // driver only
  InFlightIo in_flight_;
  std::size_t background_count_ = 0;
  std::atomic<std::size_t> posters_{0};  // executor tasks that still touch this shard
  std::vector<Message> running_;
  std::vector<AtRoundEnd> at_round_end_;
  std::vector<Message> after_round_;
  CallbackQueue::Callbacks staged_;  // so that a round locks the callback queue only once
  std::vector<Waiter*> finished_;    // blocking calls that ended in this round
  bool queue_went_first_ = false;    // in the last round

  ShardTimers timers_;
  std::int64_t thread_waits_until_ns_ = 0;  // guarded by token_mutex_; 0: it does not wait
  std::atomic<bool> has_thread_{false};
  std::thread thread_;
};

/// One blocking call, on its caller's stack.
class Shard::Waiter {
 public:
  explicit Waiter(Shard& shard) : shard_(shard) {}
  /// Its work has ended. Once, by any shard's driver; the caller goes on when the round ends.
  void finish() {
    shard_.dispatch([this] { shard_.finished_.push_back(this); });
  }

 private:
  friend class Shard;
  static constexpr std::size_t kAwake = static_cast<std::size_t>(-1);

  Shard& shard_;
  std::uint32_t sign_ = 0;           // that the bell is rung with for it
  std::size_t place_ = kAwake;       // in asleep_; guarded by token_mutex_
  std::atomic<bool> done_{false};    // the last thing that the driver touches of one that is awake
  std::atomic<bool> called_{false};  // the same of one that sleeps
};

}  // namespace oncelog
