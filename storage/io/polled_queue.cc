// PolledQueue over an eventfd.
#include <sys/eventfd.h>

#include <cerrno>
#include <iterator>
#include <mutex>
#include <utility>
#include <vector>

#include <poll.h>

#include "oncelog/completion_queue.h"

#include "storage/io/os_error.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

namespace {

class EventQueue final : public PolledQueue {
 public:
  explicit EventQueue(UniqueFd event) : event_(std::move(event)) {}

  void post(std::function<void()> task) override {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
    if (tasks_.size() == 1) ::eventfd_write(event_.get(), 1);
  }

  std::size_t poll(std::int64_t timeout_ns) override {
    constexpr std::int64_t kSecondNs = 1'000'000'000;
    pollfd watched{event_.get(), POLLIN, 0};
    const timespec limit{timeout_ns / kSecondNs, timeout_ns % kSecondNs};
    if (timeout_ns != 0) ::ppoll(&watched, 1, timeout_ns < 0 ? nullptr : &limit, nullptr);
    std::vector<std::function<void()>> tasks;
    {
      const std::lock_guard lock(mutex_);
      tasks.swap(tasks_);
      eventfd_t count = 0;
      if (!tasks.empty()) ::eventfd_read(event_.get(), &count);
    }
    auto next = tasks.begin();
    try {
      while (next != tasks.end())
        std::exchange(*next++, nullptr)();
    } catch (...) {
      const std::lock_guard lock(mutex_);
      tasks_.insert(tasks_.begin(), std::make_move_iterator(next),
                    std::make_move_iterator(tasks.end()));
      if (!tasks_.empty()) ::eventfd_write(event_.get(), 1);
      throw;
    }
    return tasks.size();
  }

  int native_handle() const noexcept override { return event_.get(); }

 private:
  const UniqueFd event_;
  std::mutex mutex_;
  std::vector<std::function<void()>> tasks_;
};

}  // namespace

Result<std::unique_ptr<PolledQueue>> PolledQueue::create() {
  UniqueFd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return os_error(errno, "cannot create a completion queue", {});
  return std::unique_ptr<PolledQueue>(std::make_unique<EventQueue>(std::move(event)));
}

}  // namespace oncelog
