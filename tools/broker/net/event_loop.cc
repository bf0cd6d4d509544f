// Events, timers and tasks, in turns.
#include "tools/broker/net/event_loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "tools/broker/net/event_log.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::uint32_t kNamedPoolThreads = 2;
constexpr std::int64_t kNsPerMs = 1'000'000;

Result<std::shared_ptr<Io>> make_pool(std::uint32_t threads) {
  return make_system_io({.backend = IoBackend::kPosix, .executor_threads = threads});
}

}  // namespace

Result<std::unique_ptr<EventLoop>> EventLoop::make(std::uint32_t workers) {
  ONCELOG_TRY_ASSIGN(std::shared_ptr<Io> io, make_pool(workers));
  Descriptor epoll(::epoll_create1(EPOLL_CLOEXEC));
  Descriptor wake(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!epoll.is_open() || !wake.is_open()) return system_error("cannot create the event loop");
  const int wake_number = wake.get();
  auto loop = std::make_unique<EventLoop>(std::move(io), std::move(epoll), std::move(wake));
  // Never read: each write is a new event, and the count does not matter.
  ONCELOG_TRY(loop->watch(wake_number, EPOLLIN, [](std::uint32_t) {}));
  return loop;
}

EventLoop::EventLoop(std::shared_ptr<Io> io, Descriptor epoll, Descriptor wake)
    : epoll_(std::move(epoll)), wake_(std::move(wake)), io_(std::move(io)) {}

EventLoop::~EventLoop() {
  clear();
}

bool EventLoop::clear() {
  pools_.clear();
  io_ = nullptr;  // its threads end, and what they run posts
  timers_ = {};
  watched_.clear();
  const bool had_tasks = !tasks_.empty();
  // What a task holds may post once more when it is let go.
  while (!tasks_.empty())
    std::exchange(tasks_, {}).clear();
  return had_tasks;
}

std::int64_t EventLoop::now_ms() {
  return io_->clock().wall_ms();
}

void EventLoop::post(Task task) {
  bool wake = false;
  {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    wake = std::exchange(sleeping_, false);
  }
  if (wake) ::eventfd_write(wake_.get(), 1);
}

Loop::Timer EventLoop::after(std::int64_t ms, Task task) {
  return timers_.add(io_->clock().monotonic_ns() + std::max<std::int64_t>(ms, 0) * kNsPerMs,
                     std::move(task));
}

void EventLoop::cancel(Timer timer) {
  timers_.cancel(timer);
}

void EventLoop::block(Task work, Task done) {
  run_work(*io_, std::move(work), std::move(done));
}

void EventLoop::block_on(const std::string& pool, Task work, Task done) {
  std::shared_ptr<Io>& threads = pools_[pool];
  if (!threads) {
    if (auto started = make_pool(kNamedPoolThreads); started.ok()) threads = *started;
  }
  run_work(threads ? *threads : *io_, std::move(work), std::move(done));
}

void EventLoop::run_work(Io& pool, Task work, Task done) {
  pool.executor().run([this, work = std::move(work), done = std::move(done)]() mutable {
    work();
    // What the work owned is let go here: closing a file may take a while.
    work = nullptr;
    post(std::move(done));
  });
}

Status EventLoop::watch(int descriptor, std::uint32_t events, Ready ready) {
  epoll_event event{};
  event.events = events | EPOLLET;
  const std::uint64_t key =
      std::uint64_t{++watch_count_} << 32 | static_cast<std::uint32_t>(descriptor);
  event.data.u64 = key;
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) != 0) {
    return system_error("cannot watch a descriptor");
  }
  watched_[descriptor] = {key, std::make_shared<Ready>(std::move(ready))};
  return {};
}

void EventLoop::forget(int descriptor) {
  ::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, descriptor, nullptr);
  watched_.erase(descriptor);
}

Status EventLoop::drive(int descriptor, Task poll) {
  epoll_event event{};
  event.events = EPOLLIN;
  event.data.u64 = static_cast<std::uint32_t>(descriptor);
  if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, descriptor, &event) != 0)
    return system_error("cannot watch a descriptor");
  poll_ = std::move(poll);
  return {};
}

void EventLoop::run() {
  while (!stopped_) {
    const StallDetector::Start begun = StallDetector::begin();
    run_events(timeout_ms());
    run_timers();
    run_tasks();
    if (poll_) poll_();
    if (const std::optional<std::string> warning = stalls_.end(begun))
      log_event(Level::kWarn, "loop_stalled", "broker", *warning);
  }
  stopped_ = false;
}

/// Until the next timer, -1: without end. From here on a post wakes the loop.
int EventLoop::timeout_ms() {
  const std::optional<std::int64_t> due = timers_.next_due();
  std::int64_t timeout = -1;
  if (due) {
    // Rounded up: a loop that wakes before the time would run idle until then.
    const std::int64_t left = *due - io_->clock().monotonic_ns() + kNsPerMs - 1;
    timeout = std::clamp<std::int64_t>(left / kNsPerMs, 0, INT32_MAX);
  }
  const std::lock_guard lock(mutex_);
  if (!tasks_.empty()) return 0;
  sleeping_ = timeout != 0;
  return static_cast<int>(timeout);
}

void EventLoop::run_events(int timeout_ms) {
  std::array<epoll_event, 128> events;  // NOLINT(cppcoreguidelines-pro-type-member-init): output
  const int count =
      ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout_ms);
  if (timeout_ms != 0) {
    const std::lock_guard lock(mutex_);
    sleeping_ = false;
  }
  for (int i = 0; i < count; ++i) {
    const epoll_event& event = events.at(static_cast<std::size_t>(i));
    const auto found = watched_.find(static_cast<int>(event.data.u64 & UINT32_MAX));
    // An earlier event may have closed the descriptor, and opened another with the same number.
    if (found == watched_.end() || found->second.key != event.data.u64) continue;
    const std::shared_ptr<Ready> ready = found->second.ready;
    (*ready)(event.events);
  }
}

void EventLoop::run_timers() {
  const std::int64_t now = io_->clock().monotonic_ns();
  while (const Task task = timers_.take_due(now))
    task();
}

void EventLoop::run_tasks() {
  std::vector<Task> tasks;
  {
    const std::lock_guard lock(mutex_);

    tasks.swap(tasks_);
  }
  for (Task& task : tasks)
    std::exchange(task, nullptr)();
}

}  // namespace oncelog::tools::broker
