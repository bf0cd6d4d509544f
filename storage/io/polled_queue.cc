// PolledQueue over an eventfd.
#include <sys/eventfd.h>

#include <cerrno>
#include <iterator>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include <poll.h>

#include "oncelog/completion_queue.h"

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

namespace {

using QueuedTasks = std::vector<std::function<void()>>;

/// The descriptor is readable while there are tasks.
class EventInbox final : public CompletionQueue::SharedInbox {
 public:
  /// Borrows `event` until `close`.
  explicit EventInbox(int event) : event_(event) {}

  std::function<void()> offer(std::function<void()> task) override {
    const std::lock_guard lock(mutex_);
    if (is_closed_) return task;
    tasks_.push_back(std::move(task));
    if (tasks_.size() == 1) ::eventfd_write(event_, 1);
    return nullptr;
  }

  QueuedTasks take_all() {
    const std::lock_guard lock(mutex_);
    eventfd_t count = 0;
    if (!tasks_.empty()) ::eventfd_read(event_, &count);
    return std::exchange(tasks_, {});
  }

  void put_back(QueuedTasks::iterator first, QueuedTasks::iterator end) {
    const std::lock_guard lock(mutex_);
    tasks_.insert(tasks_.begin(), std::make_move_iterator(first), std::make_move_iterator(end));
    if (!tasks_.empty()) ::eventfd_write(event_, 1);
  }

  void close() {
    QueuedTasks dropped;  // after the lock, because a task may own a store, which then posts
    const std::lock_guard lock(mutex_);
    is_closed_ = true;
    dropped.swap(tasks_);
  }

 private:
  const int event_;
  std::mutex mutex_;
  QueuedTasks tasks_;
  bool is_closed_ = false;
};

class EventQueue final : public PolledQueue {
 public:
  explicit EventQueue(UniqueFd event)
      : event_(std::move(event)), inbox_(std::make_shared<EventInbox>(event_.get())) {}
  EventQueue(const EventQueue&) = delete;
  EventQueue& operator=(const EventQueue&) = delete;
  ~EventQueue() override { inbox_->close(); }

  void post(std::function<void()> task) override { inbox_->offer(std::move(task)); }
  std::shared_ptr<SharedInbox> shared_inbox() override { return inbox_; }

  std::size_t poll(std::int64_t timeout_ns) override {
    constexpr std::int64_t kSecondNs = 1'000'000'000;
    pollfd watched{event_.get(), POLLIN, 0};
    const timespec limit{timeout_ns / kSecondNs, timeout_ns % kSecondNs};
    if (timeout_ns != 0) ::ppoll(&watched, 1, timeout_ns < 0 ? nullptr : &limit, nullptr);
    QueuedTasks tasks = inbox_->take_all();
    auto next = tasks.begin();
    try {
      while (next != tasks.end())
        std::exchange(*next++, nullptr)();
    } catch (...) {
      inbox_->put_back(next, tasks.end());
      throw;
    }
    return tasks.size();
  }

  int native_handle() const noexcept override { return event_.get(); }

 private:
  const UniqueFd event_;
  const std::shared_ptr<EventInbox> inbox_;
};

}  // namespace

Result<std::unique_ptr<PolledQueue>> PolledQueue::create() {
  UniqueFd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return os_error(errno, "cannot create a completion queue", {});
  return std::unique_ptr<PolledQueue>(std::make_unique<EventQueue>(std::move(event)));
}

}  // namespace oncelog
