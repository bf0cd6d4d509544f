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

bool includes_sync(const IoRequest& request) {
  return request.kind == IoRequest::Kind::kSync ||
         (request.kind == IoRequest::Kind::kWrite && request.then_sync);
}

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

/// Also runs the sync of `then_sync`, which saves two thread handoffs.
IoCompletion execute_on_worker(IoRequest request) {
  IoRequest sync;
  sync.kind = IoRequest::Kind::kSync;
  if (request.kind == IoRequest::Kind::kWrite && request.then_sync) sync.file = request.file;
  IoCompletion completion = check_and_execute(std::move(request));
  if (completion.path == IoPath::kBlocking) completion.path = IoPath::kWorker;
  if (sync.file == nullptr || !completion.status.ok() || completion.synced) return completion;
  completion.status = check_and_execute(std::move(sync)).status;
  completion.synced = true;
  return completion;
}

/// Sleeps until `fd` is readable or the deadline passes. A signal may end the wait early.
void wait_readable(int fd, const Deadline& deadline) {
  pollfd wanted{fd, POLLIN, 0};
  const timespec left = deadline.left();
  static_cast<void>(::ppoll(&wanted, 1, deadline.never() ? nullptr : &left, nullptr));
}

}  // namespace

Result<std::unique_ptr<PosixIoQueue>> PosixIoQueue::create(std::size_t workers_min,
                                                           std::size_t workers_max) {
  UniqueFd event(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event.valid()) return os_error(errno, "cannot create an eventfd", {});
  std::unique_ptr<PosixIoQueue> queue(new PosixIoQueue(std::move(event), workers_max));
  PosixIoQueue& self = *queue;
  ONCELOG_TRY_ASSIGN(queue->threads_, start_background_threads(
                                          std::min(workers_min, workers_max), "oncelog-io",
                                          [&self] { self.work(); }, [&self] { self.stop(); }));
  return queue;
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
    if (includes_sync(request)) ++syncs_;
  }
  add_workers();
  {
    const std::lock_guard lock(mutex_);
    std::ranges::move(submitted_, std::back_inserter(waiting_));
  }
  for (std::size_t i = 0; i < submitted_.size(); ++i)
    work_to_do_.notify_one();
  submitted_.clear();
}

/// Keeps a worker free for writes. If no thread can be started, requests wait for the existing
/// ones.
void PosixIoQueue::add_workers() {
  const std::size_t wanted = std::max(syncs_ + 1, std::min(in_flight_.load(), kWriteWorkers));
  while (threads_.size() < std::min(workers_max_, wanted)) {
    const ThreadOrigin::Scope scope(origin_);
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
    const bool has_sync = includes_sync(request);
    IoCompletion completion = execute_on_worker(std::move(request));
    if (has_sync) --syncs_;
    lock.lock();
    done_.push_back(std::move(completion));
    if (std::exchange(event_signalled_, true)) continue;
    lock.unlock();  // or the driver would wake up only to wait for the mutex
    signal_event();
    lock.lock();
  }
}

void PosixIoQueue::signal_event() {
  const std::uint64_t one = 1;
  ONCELOG_ASSERT(::write(event_.get(), &one, sizeof one) == sizeof one);
}

void PosixIoQueue::wake() {
  const std::lock_guard lock(mutex_);
  woken_ = true;
  if (!std::exchange(event_signalled_, true)) signal_event();
}

std::size_t PosixIoQueue::take_done(std::vector<IoCompletion>& done, bool& woken) {
  const std::lock_guard lock(mutex_);
  // If a worker has yet to write to the eventfd, its completion waits for that write. So the
  // descriptor is never readable without a reason.
  std::uint64_t count = 0;
  if (!event_signalled_ || ::read(event_.get(), &count, sizeof count) < 0) return 0;
  event_signalled_ = false;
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
