// Shard: the mailbox, the driver token and the order of a round.
#include "txn/shard/shard.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <utility>

#include "storage/base/assert.h"
#include "storage/base/cache_line.h"
#include "storage/io/background_thread.h"
#include "storage/io/ring_avoidance.h"
#include "txn/shard/shard_interleaver.h"

namespace oncelog {
namespace {

constexpr int kRoundsMax = 8;  // per `poll`
/// The shortest wait of the shard's thread for a timer while another thread drives.
constexpr std::int64_t kDrivenWaitMinNs = 1'000'000;

thread_local Shard* driven = nullptr;  // the shard whose round this thread is running

class MessageCallback final : public Shard::Callback {
 public:
  explicit MessageCallback(Shard::Message message) : message_(std::move(message)) {}
  void run() override { message_(); }

 private:
  Shard::Message message_;
};

Error blocking_refused() {
  return make_error(ErrorCode::kInvalidArgument,
                    "blocking calls are not allowed inside a completion callback");
}

}  // namespace

Shard::Shard(std::shared_ptr<Io> io, std::unique_ptr<IoQueue> queue, Shard* control,
             std::unique_ptr<Executor> executor)
    : io_(std::move(io)),
      queue_(std::move(queue)),
      control_(control == nullptr ? *this : *control),
      executor_(std::move(executor)),
      metrics_(io_->clock()),
      in_flight_(*queue_, metrics_) {}

Status Shard::start_thread() {
  ONCELOG_ASSERT(!thread_.joinable());
  has_thread_ = true;  // before the thread reads it
  Result<std::thread> started = start_background_thread("oncelog-shard", [this] { thread_main(); });
  if (!started.ok()) {
    has_thread_ = false;
    return std::move(started).error();
  }
  thread_ = std::move(started).value();
  return {};
}

Status Shard::prepare_event_loop() {
  if (queue_->native_handle() < 0) return {};
  ONCELOG_TRY_ASSIGN(handle_, TimedHandle::create(queue_->native_handle()));
  return {};
}

int Shard::native_handle() {
  if (!handle_) return queue_->native_handle();
  const std::lock_guard lock(token_mutex_);
  if (!std::exchange(is_handle_watched_, true)) {
    in_flight_.policy().set_shared();
    set_alarm(timers_.next_ns());
    if (std::exchange(has_unsignalled_work_, false)) queue_->wake();
  }
  return handle_->get();
}

/// Makes the event loop's descriptor readable. Until somebody asks for that descriptor, this saves
/// two system calls, because `poll` looks for work before it sleeps. REQUIRES: token_mutex_ is
/// held, and there is no driver.
void Shard::signal_event_loop() {
  if (handle_ && !is_handle_watched_) {
    has_unsignalled_work_ = true;
  } else {
    queue_->wake();
  }
}

/// Makes the event loop's descriptor readable at `at_ns`. REQUIRES: token_mutex_ is held.
void Shard::set_alarm(std::int64_t at_ns) {
  if (!is_handle_watched_ || std::exchange(alarm_ns_, at_ns) == at_ns) return;
  handle_->set_timer(at_ns == ShardTimers::kNever
                         ? -1
                         : std::max<std::int64_t>(at_ns - io_->clock().monotonic_ns(), 0));
}

void Shard::stop_thread() {
  {
    const std::lock_guard lock(token_mutex_);
    stopping_ = true;
    thread_wakeup_.notify_one();
  }
  queue_->wake();
  if (thread_.joinable()) thread_.join();
  has_thread_ = false;
}

Shard::~Shard() {
  ONCELOG_ASSERT(!thread_.joinable() && !is_busy());
  while (posters_ > 0)
    std::this_thread::yield();
}

bool Shard::in_callback() {
  return CallbackQueue::is_running_here() || driven != nullptr;
}

void Shard::add_tick(std::int64_t interval_ms, std::function<void()> tick) {
  ONCELOG_ASSERT(!has_thread_);
  timers_.add_tick(interval_ms * 1'000'000, std::move(tick), io_->clock().monotonic_ns());
}

/// Returns whether the mailbox was empty, in which case the caller must notify a driver.
bool Shard::enqueue(Message&& message, const Prefetcher* prefetcher) {
  const MutexLock lock(mailbox_mutex_);
  mailbox_.emplace_back(std::move(message), prefetcher);
  mailbox_size_ = mailbox_.size();
  return mailbox_.size() == 1;
}

void Shard::post(Message message, const Prefetcher* prefetcher) {
  if (!enqueue(std::move(message), prefetcher)) return;
  // A sleeping driver is woken through its IoQueue. If there is no driver, the shard's thread takes
  // over, or the queue's descriptor wakes the embedder's event loop.
  if (sleeping_) {
    queue_->wake();
    return;
  }
  const std::lock_guard lock(token_mutex_);
  if (driving_) return;  // the driver rechecks the mailbox before it sleeps or releases the token
  if (has_thread_) {
    thread_wakeup_.notify_one();
  } else {
    signal_event_loop();
  }
}

bool Shard::is_driven_here() const {
  return driven == this;
}

void Shard::post_after_round(Message message) {
  ONCELOG_ASSERT(driven != nullptr);
  driven->after_round([this, sent = std::move(message)]() mutable { post(std::move(sent)); });
}

Status Shard::run_blocking(const std::function<void(Waiter&)>& start) {
  if (in_callback()) return blocking_refused();
  Waiter waiter(*this);
  if (enqueue([&] { start(waiter); }) && sleeping_) queue_->wake();
  while (interleaver_ != nullptr && !waiter.done_)
    interleaver_->run(-1, [&waiter] { return waiter.done_.load(); });
  while (!waiter.done_) {
    std::unique_lock lock(token_mutex_);
    if (waiter.done_) break;
    if (driving_) {
      sleep(waiter, std::move(lock));
      continue;
    }
    driving_ = true;
    lock.unlock();
    while (!waiter.done_)
      drive_once(-1, DriverKind::kBlockingCaller, &waiter);
    lock.lock();
    // A journal frame ends by asking for another round, which usually finds nothing to do. Left in
    // the mailbox, that message would wake the shard's thread after every commit. The caller runs
    // only one round, and only on an otherwise idle shard, so it cannot be kept from returning.
    if (mailbox_size_ == 1 && in_flight_.count() == 0 && asleep_.empty()) {
      lock.unlock();
      drive_once(0, DriverKind::kBlockingCaller, &waiter);
      lock.lock();
    }
    Waiter* const next = release_token(has_work(), !callbacks_.empty());
    lock.unlock();
    wake(next);
  }
  return {};
}

/// Releases the driver token, and notifies the shard's thread or the event loop if it has to
/// continue. Returns a sleeping blocking caller to take over, or null; pass it to `wake` after
/// unlocking. REQUIRES: the driver holds token_mutex_.
Shard::Waiter* Shard::release_token(bool work_is_left, bool callbacks_are_left) {
  ONCELOG_ASSERT(driving_);
  driving_ = false;
  set_alarm(timers_.next_ns());
  poller_wakeup_.notify_one();
  if (!has_thread_ && (work_is_left || callbacks_are_left)) signal_event_loop();
  const bool is_earlier = timers_.next_ns() < thread_waits_until_ns_;  // than the thread's timeout
  if (has_thread_ && (callbacks_are_left || is_earlier || (work_is_left && asleep_.empty()))) {
    thread_wakeup_.notify_one();
  }
  if (asleep_.empty()) return nullptr;
  Waiter* const next = asleep_.back();
  asleep_.pop_back();
  next->sleep_index_ = Waiter::kAwake;
  return next;
}

/// Sleeps until `waiter` is woken. REQUIRES: `lock` holds token_mutex_, and another thread drives.
void Shard::sleep(Waiter& waiter, std::unique_lock<std::mutex> lock) {
  ONCELOG_ASSERT(lock.owns_lock() && driving_);
  ONCELOG_ASSERT(waiter.sleep_index_ == Waiter::kAwake);
  waiter.woken_ = false;
  waiter.wake_bit_ = next_wake_bit_;
  next_wake_bit_ = std::rotl(next_wake_bit_, 1);
  waiter.sleep_index_ = asleep_.size();
  asleep_.push_back(&waiter);
  lock.unlock();
  for (std::uint32_t wake_count = futex_.wake_count(); !waiter.woken_;
       wake_count = futex_.wake_count())
    futex_.wait(wake_count, waiter.wake_bit_);
}

/// Wakes a waiter that was removed from `asleep_`. Does nothing for null.
void Shard::wake(Waiter* waiter) {
  if (waiter == nullptr) return;
  const std::uint32_t wake_bit = waiter->wake_bit_;
  waiter->woken_ = true;
  futex_.wake(wake_bit);
}

/// Releases the blocking callers whose work finished in this round.
void Shard::wake_finished() {
  if (finished_.empty()) return;
  std::uint32_t wake_bits = 0;
  {
    const std::lock_guard lock(token_mutex_);
    for (Waiter* const waiter : finished_) {
      const bool sleeps = waiter->sleep_index_ != Waiter::kAwake;
      if (sleeps) {
        asleep_[waiter->sleep_index_] = asleep_.back();
        asleep_[waiter->sleep_index_]->sleep_index_ = waiter->sleep_index_;
        asleep_.pop_back();
        wake_bits |= waiter->wake_bit_;
      }
      waiter->done_ = true;  // a waiter that is awake may be destroyed from here on
      if (sleeps) waiter->woken_ = true;
    }
  }
  if (wake_bits != 0) futex_.wake(wake_bits);
  finished_.clear();
}

std::uint64_t Shard::callback_run() {
  const std::lock_guard lock(token_mutex_);
  return callback_runs_ % 2 == 1 ? callback_runs_ : 0;
}

Status Shard::drain_callbacks() {
  // Twice, because a callback may make another call, which takes one more message and callback.
  for (int i = 0; i < 2; ++i) {
    ONCELOG_TRY(run_blocking([](Waiter& waiter) { waiter.finish(); }));
    control_.drain_callbacks_once();
  }
  return {};
}

/// On a thread of the embedder, which gets the exception of a callback.
std::size_t Shard::run_callbacks() {
  try {
    return callbacks_.run_all();
  } catch (...) {
    if (!callbacks_.empty()) notify_callback_runner();
    throw;
  }
}

void Shard::drain_callbacks_once() {
  if (!has_thread_) {
    run_callbacks();
    return;
  }
  Parker reached;
  call_back([&reached] { reached.unpark(); });
  reached.park();
}

/// Waits while another thread drives, unless there are callbacks for the poller to run.
void Shard::wait_for_token(std::unique_lock<std::mutex>& lock, std::int64_t timeout_ns) {
  constexpr std::int64_t kWaitMaxNs = 3'600'000'000'000;  // a longer one could overflow
  if (timeout_ns == 0) return;
  const std::chrono::nanoseconds limit(timeout_ns < 0 ? kWaitMaxNs
                                                      : std::min(timeout_ns, kWaitMaxNs));
  poller_wakeup_.wait_for(lock, limit,
                          [this] { return !driving_ || (!has_thread_ && !callbacks_.empty()); });
}

std::size_t Shard::poll(std::int64_t timeout_ns) {
  if (in_callback()) return 0;
  if (interleaver_ != nullptr) {
    const std::size_t count =
        interleaver_->poll(timeout_ns, [this] { return !callbacks_.empty(); });
    run_callbacks();
    return count;
  }
  bool has_token = false;
  {
    std::unique_lock lock(token_mutex_);
    if (driving_) wait_for_token(lock, std::exchange(timeout_ns, 0));
    if (driving_) set_alarm(ShardTimers::kNever);  // that driver runs the timers
    has_token = !driving_;                         // otherwise the current driver does the work
    if (has_token) driving_ = true;
  }
  std::size_t handled = 0;
  if (has_token) {
    handled = drive_once(timeout_ns, DriverKind::kPoller);
    // Requests that completion handlers submitted reach the kernel only in another round. A poll
    // without a timeout also waits for those requests, unless callbacks are ready to run.
    for (int i = 1; i < kRoundsMax && in_flight_.needs_poll(); ++i)
      handled += drive_once(timeout_ns < 0 && callbacks_.empty() ? -1 : 0, DriverKind::kPoller);
    std::unique_lock lock(token_mutex_);
    if (handled == 0) alarm_ns_.reset();  // it may have expired early by the Io's clock
    // Callbacks run below, and the queue's descriptor signals the I/O that is already submitted.
    Waiter* const next = release_token(mailbox_size_ > 0 || in_flight_.needs_poll(), false);
    lock.unlock();
    wake(next);
  }
  // If this shard handled nothing, count the callbacks: they result from other shards' completions.
  const std::size_t called = has_thread_ ? 0 : run_callbacks();
  return handled > 0 ? handled : called;
}

bool Shard::has_work() const {
  return mailbox_size_ > 0 || in_flight_.count() > 0;
}

std::int64_t Shard::bounded_timeout(std::int64_t timeout_ns) const {
  if (timers_.empty() || timeout_ns == 0) return timeout_ns;
  const std::int64_t left =
      std::max<std::int64_t>(timers_.next_ns() - io_->clock().monotonic_ns(), 1'000);
  return timeout_ns < 0 ? left : std::min(timeout_ns, left);
}

/// A lone request, typically the sync after a write or the next journal frame, is submitted before
/// messages and callbacks run. The next group grows meanwhile. Not in consecutive rounds, or
/// messages would starve.
bool Shard::goes_first() const {
  return in_flight_.has_unsubmitted() && in_flight_.count() == 1 && !io_went_first_;
}

std::size_t Shard::drive_once(std::int64_t timeout_ns, DriverKind driver, const Waiter* own) {
  const RingAvoidance avoidance(driver == DriverKind::kBlockingCaller);
  const bool has_threads = io_->has_threads();
  const StallDetector::Start begun = has_threads ? StallDetector::begin() : StallDetector::Start();
  driven = this;
  driver_ = driver;
  io_went_first_ = goes_first();
  std::size_t handled = 0;
  if (!io_went_first_) {
    handled = run_messages();
    end_round(driver);
  }
  if (own != nullptr && own->done_) timeout_ns = 0;
  if (handled > 0 && in_flight_.count() == 0) timeout_ns = 0;
  if (!has_threads && background_count_ > 0 && handled == 0 && io_->executor().run_one()) {
    timeout_ns = 0;
    ++handled;
  }
  // The queue runs a lone operation as a blocking call on this thread. Messages wait until it ends.
  const bool single_operation = in_flight_.has_lone_blocking_call(driver);
  if (timeout_ns != 0) {
    sleeping_ = true;
    if (mailbox_size_ > 0 && !single_operation) timeout_ns = 0;
    if (driver != DriverKind::kBlockingCaller && !callbacks_.empty()) timeout_ns = 0;
  }
  in_flight_.poll(bounded_timeout(timeout_ns), driver);
  sleeping_ = false;
  handled += in_flight_.run_handlers();
  if (!timers_.empty()) timers_.run(io_->clock().monotonic_ns());
  end_round(driver);
  driven = nullptr;
  if (has_threads) {
    const std::optional<std::string> warning = stalls_.end(begun);
    if (warning && warn_of_stall_) warn_of_stall_(*warning);
  }
  return handled;
}

/// Runs the work that this round's messages or completions deferred, and publishes the results.
void Shard::end_round(DriverKind driver) {
  std::size_t ended = 0;
  while (ended < at_round_end_.size()) {  // a message may add more
    const AtRoundEnd last = std::move(at_round_end_[ended++]);
    last.message();
  }
  at_round_end_.clear();
  metrics_.end_round();
  publish_round();
  if (driver == DriverKind::kBlockingCaller && !callbacks_.empty()) {
    const std::lock_guard lock(token_mutex_);
    (has_thread_ ? thread_wakeup_ : poller_wakeup_).notify_one();
    set_alarm(0);
  }
  wake_finished();
}

void Shard::publish_round() {
  for (const Message& callback : forwarded_)
    callback();
  forwarded_.clear();
  if (!staged_.empty()) {
    control_.callbacks_.push_all(staged_);
    if (!is_control()) control_.notify_callback_runner();
  }
  for (const Message& message : after_round_)
    message();
  after_round_.clear();
}

std::size_t Shard::run_messages() {
  {
    const MutexLock lock(mailbox_mutex_);
    running_.swap(mailbox_);
    mailbox_size_ = 0;
  }
  const std::size_t count = running_.size();
  const auto prefetch = [this](std::size_t i, int step) {
    if (const Prefetcher* const state = running_[i].prefetcher) state->prefetch(step);
  };
  run_prefetched<Prefetcher::kSteps, 2>(count, prefetch,
                                        [this](std::size_t i) { running_[i].run(); });
  running_.clear();
  return count;
}

void Shard::background(std::function<void()> work, Message then, Executor* executor) {
  ++background_count_;
  ++posters_;
  if (executor == nullptr) executor = executor_.get();
  Executor& runs = executor == nullptr ? io_->executor() : *executor;
  runs.run([this, work = std::move(work), then = std::move(then)]() mutable {
    work();
    work = nullptr;  // its captures must not outlive the shard, but this task may
    post([this, then = std::move(then)] {
      --background_count_;
      then();
    });
    --posters_;
  });
}

void Shard::call_back(std::unique_ptr<Callback> callback) {
  if (driven != nullptr && &driven->control_ == &control_) {
    driven->staged_.push_back(std::move(callback));
    return;
  }
  control_.callbacks_.push(std::move(callback));
  control_.notify_callback_runner();
}

void Shard::call_back(Message callback) {
  call_back(std::make_unique<MessageCallback>(std::move(callback)));
}

void Shard::forward(Message callback) {
  if (driven == nullptr) return callback();
  driven->forwarded_.push_back(std::move(callback));
}

void Shard::notify_callback_runner() {
  if (!has_thread_ || sleeping_) queue_->wake();
  const std::lock_guard lock(token_mutex_);
  (has_thread_ ? thread_wakeup_ : poller_wakeup_).notify_one();
}

void Shard::thread_main() {
  std::unique_lock lock(token_mutex_);
  while (true) {
    const auto ready = [this] {
      const bool is_earlier = timers_.next_ns() < thread_waits_until_ns_;
      return !callbacks_.empty() || (!driving_ && (stopping_ || has_work() || is_earlier));
    };
    thread_waits_until_ns_ = timers_.next_ns();
    std::int64_t wait_ns = bounded_timeout(-1);
    if (driving_ && wait_ns >= 0) wait_ns = std::max(wait_ns, kDrivenWaitMinNs);
    if (wait_ns >= 0) {
      thread_wakeup_.wait_for(lock, std::chrono::nanoseconds(wait_ns), ready);
    } else {
      thread_wakeup_.wait(lock, ready);
    }
    thread_waits_until_ns_ = 0;
    if (!driving_) {
      driving_ = true;
      lock.unlock();
      // Sleeps only while something is in flight: an idle shard's token is free for callers.
      do
        drive_once(has_work() ? -1 : 0, DriverKind::kOwnThread);
      while (has_work() && (callbacks_.empty() || goes_first()));
      lock.lock();
      if (Waiter* const next = release_token(false, false)) {  // this thread checks for work itself
        lock.unlock();
        wake(next);
        lock.lock();
      }
    }
    if (!callbacks_.empty()) {
      ++callback_runs_;
      lock.unlock();
      callbacks_.run_all();
      lock.lock();
      ++callback_runs_;
    }
    if (stopping_ && !has_work() && callbacks_.empty()) return;
  }
}

}  // namespace oncelog
