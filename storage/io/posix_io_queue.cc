// IoQueue that makes blocking calls on worker threads.
#include "storage/io/posix_io_queue.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ctime>
#include <iterator>
#include <utility>

#include <poll.h>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/blocking_transfer.h"
#include "storage/io/monotonic_time.h"
#include "storage/io/os_error.h"
#include "storage/io/request_check.h"

namespace oncelog {
namespace {

/// Enough for writes, which rarely wait for the disk.
constexpr std::size_t kWriteWorkers = 4;

IoCompletion check_and_execute(IoRequest request) {
  Status status = check_request(request);
  if (status.ok()) {
    const Transfer transfer(request.kind, request_bytes(request));
    return execute(std::move(request), transfer);
  }
  IoCompletion refused;
  refused.kind = request.kind;
  refused.token = request.token;
  refused.status = std::move(status);
  refused.buffers = std::move(request.buffers);
  return refused;
}

/// Sleeps until `fd` is readable or the deadline passes. A signal may end the wait early.
void wait_readable(int fd, const Deadline& deadline) {
  pollfd wanted{fd, POLLIN, 0};
  const timespec left = deadline.left();
  static_cast<void>(::ppoll(&wanted, 1, deadline.never() ? nullptr : &left, nullptr));
}

}  // namespace

Result<std::unique_ptr<IoQueue>> PosixIoQueue::create(std::size_t workers_max) {
  UniqueFd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return os_error(errno, "cannot create an eventfd", {});
  std::unique_ptr<PosixIoQueue> queue(new PosixIoQueue(std::move(event), workers_max));
  PosixIoQueue& self = *queue;
  ONCELOG_TRY_ASSIGN(queue->threads_, start_background_threads(
                                          std::min(kWriteWorkers, workers_max), "oncelog-io",
                                          [&self] { self.work(); }, [&self] { self.stop(); }));
  return std::unique_ptr<IoQueue>(std::move(queue));
}

PosixIoQueue::~PosixIoQueue() {
  hand_over();
  stop();
  for (std::thread& thread : threads_)
    thread.join();
}

void PosixIoQueue::stop() {
  const std::lock_guard lock(mutex_);
  stopping_ = true;
  work_to_do_.notify_all();
}

void PosixIoQueue::submit(IoRequest request) {
  ++in_flight_;
  submitted_.push_back(std::move(request));
}

void PosixIoQueue::hand_over() {
  if (submitted_.empty()) return;
  for (const IoRequest& request : submitted_) {
    if (request.kind == IoRequest::Kind::kSync) ++syncs_;
  }
  add_workers();
  const std::lock_guard lock(mutex_);
  for (IoRequest& request : submitted_) {
    waiting_.push_back(std::move(request));
    work_to_do_.notify_one();
  }
  submitted_.clear();
}

/// Keeps a worker free for writes. If no thread can be started, requests wait for the existing
/// ones.
void PosixIoQueue::add_workers() {
  if (has_lowered_priority()) return;
  while (threads_.size() < std::min(workers_max_, syncs_ + 1)) {
    Result<std::thread> started = start_background_thread("oncelog-io", [this] { work(); });
    if (!started.ok()) return;
    threads_.push_back(std::move(started).value());
  }
}

void PosixIoQueue::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    work_to_do_.wait(lock, [this] { return stopping_ || !waiting_.empty(); });
    if (waiting_.empty()) return;  // stopping, and everything is done
    IoRequest request = std::move(waiting_.front());
    waiting_.pop_front();
    lock.unlock();
    IoCompletion completion = check_and_execute(std::move(request));
    if (completion.path == IoPath::kBlocking) completion.path = IoPath::kWorker;
    if (completion.kind == IoRequest::Kind::kSync) --syncs_;
    lock.lock();
    done_.push_back(std::move(completion));
    signal_event();
  }
}

void PosixIoQueue::signal_event() {
  if (std::exchange(event_signalled_, true)) return;
  const std::uint64_t one = 1;
  ONCELOG_ASSERT(::write(event_.get(), &one, sizeof one) == sizeof one);
}

void PosixIoQueue::wake() {
  const std::lock_guard lock(mutex_);
  woken_ = true;
  signal_event();
}

std::size_t PosixIoQueue::take_done(std::vector<IoCompletion>& done, bool& woken) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(event_signalled_, false)) {
    std::uint64_t count = 0;
    ONCELOG_ASSERT(::read(event_.get(), &count, sizeof count) == sizeof count);
  }
  woken = std::exchange(woken_, false);
  const std::size_t taken = done_.size();
  done.insert(done.end(), std::make_move_iterator(done_.begin()),
              std::make_move_iterator(done_.end()));
  done_.clear();
  in_flight_ -= taken;
  return taken;
}

std::size_t PosixIoQueue::poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) {
  const Deadline deadline(timeout_ns);
  if (timeout_ns != 0 && in_flight_ == 1 && submitted_.size() == 1 &&
      submitted_.front().may_block) {
    done.push_back(
        check_and_execute(std::move(submitted_.front())));  // faster than two thread handoffs
    submitted_.clear();
    --in_flight_;
    return 1;
  }
  hand_over();
  for (;;) {
    bool woken = false;
    const std::size_t taken = take_done(done, woken);
    if (taken > 0 || woken || deadline.passed()) return taken;
    wait_readable(event_.get(), deadline);
  }
}

}  // namespace oncelog
