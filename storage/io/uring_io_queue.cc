// IoQueue on one io_uring.
//
// SQPOLL and busy polling are avoided, because CPU contention raises their latency to milliseconds.
#include "storage/io/uring_io_queue.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <iterator>
#include <thread>
#include <utility>

#include <poll.h>

#include "storage/base/assert.h"
#include "storage/io/background_thread.h"
#include "storage/io/blocking_transfer.h"
#include "storage/io/event_handle.h"
#include "storage/io/os_error.h"
#include "storage/io/request_check.h"
#include "storage/io/ring_avoidance.h"
#include "storage/io/uring_refusal.h"

#if defined(__SANITIZE_THREAD__)
#define ONCELOG_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define ONCELOG_TSAN 1
#endif
#endif
#ifdef ONCELOG_TSAN
extern "C" {
void __tsan_acquire(void* address);  // NOLINT(bugprone-reserved-identifier)
void __tsan_release(void* address);  // NOLINT(bugprone-reserved-identifier)
}
#endif

namespace oncelog {
namespace {

constexpr std::size_t kBuffersPerCallMax = 1024;  // IOV_MAX
constexpr std::int64_t kBackOffNs = 1'000'000;
/// Copying this much to the page cache takes about as long as waking a thread to do it.
constexpr std::size_t kSmallWriteBytesMax = std::size_t{128} << 10;

/// Added to an operation's index in the entry of its linked sync.
constexpr std::uint64_t kLinkedSync = std::uint64_t{1} << 63;

// These identify Linux 5.11. Before it, completions can be lost or iovecs must outlive the
// submission.
constexpr unsigned kFeaturesNeeded =
    IORING_FEAT_NODROP | IORING_FEAT_SUBMIT_STABLE | IORING_FEAT_EXT_ARG | IORING_FEAT_FAST_POLL;

/// Shows ThreadSanitizer that the kernel passes the operation to the thread that polls next.
void hand_over(void* operation) {
#ifdef ONCELOG_TSAN
  __tsan_release(operation);
#else
  static_cast<void>(operation);
#endif
}

void take_over(void* operation) {
#ifdef ONCELOG_TSAN
  __tsan_acquire(operation);
#else
  static_cast<void>(operation);
#endif
}

/// A ThreadSanitizer synchronization address. liburing maps rings with raw system calls, so a new
/// ring may reuse the memory of another thread's old ring unnoticed.
char ring_memory;

Error refused(int number) {
  Error error =
      os_error(number, "io_uring refused: " + uring_refusal(number, uring_disabled_sysctl()), {});
  error.code = ErrorCode::kUnsupported;
  return error;
}

}  // namespace

Result<std::unique_ptr<IoQueue>> UringIoQueue::create(std::uint32_t entries,
                                                      std::uint32_t workers_max,
                                                      SubmitCall submit_call) {
  std::unique_ptr<UringIoQueue> queue(new UringIoQueue);
  queue->submit_call_ = submit_call;
  // Closing a ring interrupts the system calls of the thread that created it, so use a temporary
  // one.
  Status started;
  const auto set_up = [&] { started = queue->start(entries, workers_max); };
  if (Result<std::thread> thread = start_background_thread("oncelog-ring", set_up); thread.ok()) {
    thread->join();
  } else {
    set_up();
  }
  ONCELOG_TRY(started);
  return std::unique_ptr<IoQueue>(std::move(queue));
}

Status UringIoQueue::start(std::uint32_t entries, std::uint32_t workers_max) {
  event_.reset(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  if (!event_.valid()) return os_error(errno, "cannot create an eventfd", {});
  io_uring_params params{};
  const int made = io_uring_queue_init_params(entries, &ring_, &params);
  if (made < 0) return refused(-made);
  ring_created_ = true;
  take_over(&ring_memory);
  if ((params.features & kFeaturesNeeded) != kFeaturesNeeded) {
    return make_error(ErrorCode::kUnsupported, "io_uring refused: the kernel is older than 5.11");
  }
  const int flags = ::fcntl(ring_.ring_fd, F_GETFD);
  ONCELOG_ASSERT(flags >= 0);
  ONCELOG_ASSERT((flags & FD_CLOEXEC) != 0);  // a child must not inherit files through the ring
  // Kernels before 5.15 reject this and keep their limit of four workers per CPU.
  std::array<unsigned, 2> workers{workers_max, 0};
  static_cast<void>(io_uring_register_iowq_max_workers(&ring_, workers.data()));
  in_kernel_max_ = params.cq_entries;
  // A security policy may allow creating a ring but forbid using it.
  const int entered = io_uring_get_events(&ring_);
  if (entered < 0) return refused(-entered);
  // One worker starts now, because a driver may be unable to start a thread.
  ONCELOG_TRY_ASSIGN(workers_, PosixIoQueue::create(1, workers_max));
  ONCELOG_TRY_ASSIGN(handle_, watch_any({ring_.ring_fd, event_.get(), workers_->native_handle()}));
  return {};
}

UringIoQueue::~UringIoQueue() {
  if (!ring_created_) return;
  std::vector<IoCompletion> dropped;
  while (in_flight_ > 0) {
    poll(dropped, -1);
    dropped.clear();
  }
  hand_over(&ring_memory);
#ifdef ONCELOG_TSAN
  // liburing closes by a raw system call, so the next use of the number would look like a race.
  const UniqueFd descriptor(std::exchange(ring_.ring_fd, -1));
#endif
  io_uring_queue_exit(&ring_);
}

void UringIoQueue::submit(IoRequest request) {
  ++in_flight_;
  Status status = check_request(request);
  const Transfer transfer(request.kind, status.ok() ? request_bytes(request) : 0);
  const bool needs_kernel = status.ok() && transfer.needs_os();
  const bool is_small =
      request.kind == IoRequest::Kind::kWrite && transfer.bytes_left() <= kSmallWriteBytesMax;
  if (needs_kernel && is_small && request.may_block) {
    small_writes_.add(std::move(request));
    return;
  }
  const std::size_t index = take_operation(std::move(request), transfer);
  if (needs_kernel) {
    waiting_.push_back(index);
  } else {
    release(index, std::move(status), completed_early_);
    completed_early_.back().path = IoPath::kOther;
  }
}

std::size_t UringIoQueue::take_operation(IoRequest request, const Transfer& transfer) {
  if (free_operations_.empty()) {
    free_operations_.push_back(operations_.size());
    operations_.emplace_back();
  }
  const std::size_t index = free_operations_.back();
  free_operations_.pop_back();
  operations_[index].request = std::move(request);
  operations_[index].transfer = transfer;
  operations_[index].resubmitted = false;
  return index;
}

void UringIoQueue::release(std::size_t index, Status status, std::vector<IoCompletion>& done) {
  Operation& operation = operations_[index];
  IoCompletion completion;
  completion.kind = operation.request.kind;
  completion.token = operation.request.token;
  completion.path = IoPath::kRing;
  if (status.ok() && completion.kind == IoRequest::Kind::kRead) {
    completion.bytes = static_cast<std::int64_t>(operation.transfer.bytes_done());
  }
  completion.status = std::move(status);
  completion.buffers = std::move(operation.request.buffers);
  done.push_back(std::move(completion));
  operation.request = IoRequest{};  // releases the file
  operation.iovecs.clear();
  free_operations_.push_back(index);
}

void UringIoQueue::fill_ring() {
  while (can_submit()) {
    io_uring_sqe* entry = io_uring_get_sqe(&ring_);
    if (entry == nullptr) return;
    const std::size_t index = waiting_.front();
    waiting_.pop_front();
    prepare(operations_[index], *entry);
    io_uring_sqe_set_data64(entry, index);
    ++in_kernel_;
    operations_[index].entries_in_kernel = 1;
    operations_[index].sync_result.reset();
    add_sync(index, *entry);
    hand_over(&operations_[index]);
  }
}

/// Adds the sync of `then_sync` to a write. If that needs a second entry and the rings have no
/// room, the caller of `submit` syncs the file itself.
void UringIoQueue::add_sync(std::size_t index, io_uring_sqe& write) {
  Operation& operation = operations_[index];
  const IoRequest& request = operation.request;
  if (syncs_by_flag(request)) {
    write.rw_flags = RWF_DSYNC;
    return;
  }
  // With more buffers, the entry could succeed and still leave some for the next one.
  const bool is_whole_write = request.kind == IoRequest::Kind::kWrite &&
                              request.buffers.size() == 1 &&
                              operation.transfer.bytes_left() <= kBytesPerCallMax;
  if (!request.then_sync || !is_whole_write || in_kernel_ == in_kernel_max_) return;
  io_uring_sqe* const sync = io_uring_get_sqe(&ring_);
  if (sync == nullptr) return;
  io_uring_sqe_set_flags(&write, IOSQE_IO_LINK);
  io_uring_prep_fsync(sync, request.file->native_handle(), IORING_FSYNC_DATASYNC);
  io_uring_sqe_set_data64(sync, index | kLinkedSync);
  ++operation.entries_in_kernel;
  ++in_kernel_;
}

void UringIoQueue::prepare(Operation& operation, io_uring_sqe& entry) {
  const int fd = operation.request.file->native_handle();
  const std::size_t begin = operation.transfer.bytes_done();
  switch (operation.request.kind) {
    case IoRequest::Kind::kWrite:
      prepare_write(operation, entry);
      return;
    case IoRequest::Kind::kSync:
      io_uring_prep_fsync(&entry, fd, IORING_FSYNC_DATASYNC);
      return;
    case IoRequest::Kind::kRead: {
      const auto bytes = std::min(operation.transfer.bytes_left(), kBytesPerCallMax);
      std::byte* into = operation.request.buffers.front().mutable_bytes().data() + begin;
      io_uring_prep_read(&entry, fd, into, static_cast<unsigned>(bytes),
                         static_cast<std::uint64_t>(operation.request.position) + begin);
      return;
    }
  }
}

void UringIoQueue::prepare_write(Operation& operation, io_uring_sqe& entry) {
  const int fd = operation.request.file->native_handle();
  const std::size_t begin = operation.transfer.bytes_done();
  const std::uint64_t position = static_cast<std::uint64_t>(operation.request.position) + begin;
  operation.iovecs.resize(std::min(operation.request.buffers.size(), kBuffersPerCallMax));
  operation.iovecs.resize(list_parts(operation.request.buffers, begin, operation.iovecs));
  ONCELOG_ASSERT(!operation.iovecs.empty());
  if (operation.iovecs.size() == 1) {
    const auto bytes = std::min(operation.iovecs.front().iov_len, kBytesPerCallMax);
    io_uring_prep_write(&entry, fd, operation.iovecs.front().iov_base, static_cast<unsigned>(bytes),
                        position);
    return;
  }
  io_uring_prep_writev(&entry, fd, operation.iovecs.data(),
                       static_cast<unsigned>(operation.iovecs.size()), position);
}

bool UringIoQueue::submit_entries() {
  const int result = submit_call_(&ring_);
  // Any other error means that the ring is broken, and the kernel may still be using the buffers.
  ONCELOG_ASSERT(result >= 0 || result == -EINTR || result == -EAGAIN || result == -EBUSY ||
                 result == -ENOMEM);
  withdraw_entries();
  return result > 0;
}

/// Takes back the entries that a kernel short of memory left in the submission ring. A sync that is
/// separated from its write is dropped: it would run concurrently, and might not cover the write.
void UringIoQueue::withdraw_entries() {
  io_uring_sq& entries = ring_.sq;
  for (unsigned left = io_uring_sq_ready(&ring_); left > 0; --left) {
    const std::uint64_t token = entries.sqes[--entries.sqe_tail & entries.ring_mask].user_data;
    const std::size_t index = token & ~kLinkedSync;
    --in_kernel_;
    --operations_[index].entries_in_kernel;
    if ((token & kLinkedSync) == 0) waiting_.push_front(index);
  }
  // Without SQPOLL, the kernel reads the tail only during a submission.
  *entries.ktail = entries.sqe_head = entries.sqe_tail;
}

/// A read or write that the ring has transferred in part starts again.
void UringIoQueue::pass_to_workers() {
  for (const std::size_t index : waiting_) {
    workers_->submit(std::exchange(operations_[index].request, {}));
    free_operations_.push_back(index);
  }
  waiting_.clear();
  workers_->hand_over();
}

void UringIoQueue::enter(const Deadline* wait_until) {
  if (!waiting_.empty() && RingAvoidance::is_active()) pass_to_workers();
  while (can_submit()) {
    fill_ring();
    if (!submit_entries()) break;
  }
  if (wait_until == nullptr || io_uring_cq_ready(&ring_) > 0) return;
  if (!can_submit()) {
    std::array<pollfd, 3> watched{{{ring_.ring_fd, POLLIN, 0},
                                   {event_.get(), POLLIN, 0},
                                   {workers_->native_handle(), POLLIN, 0}}};
    const timespec left = wait_until->left();
    const int ready =
        ::ppoll(watched.data(), watched.size(), wait_until->never() ? nullptr : &left, nullptr);
    if (ready >= 0 || errno == EINTR) return;
  }
  const timespec pause{0, kBackOffNs};
  ::nanosleep(&pause, nullptr);
}

bool UringIoQueue::reap(std::vector<IoCompletion>& done) {
  io_uring_cqe* completion = nullptr;
  while (io_uring_peek_cqe(&ring_, &completion) == 0) {
    const std::uint64_t token = completion->user_data;
    const std::int64_t result = completion->res;
    io_uring_cqe_seen(&ring_, completion);
    finish(token, result, done);
  }
  if (workers_->in_flight() > 0) workers_->poll(done, 0);
  // The flag is set before the write, so the read can still find nothing.
  std::uint64_t count = 0;
  if (!wake_sent_ || ::read(event_.get(), &count, sizeof count) < 0) return false;
  return wake_sent_.exchange(false, std::memory_order_acq_rel);
}

void UringIoQueue::finish(std::uint64_t token, std::int64_t result,
                          std::vector<IoCompletion>& done) {
  const std::size_t index = token & ~kLinkedSync;
  Operation& operation = operations_[index];
  take_over(&operation);
  ONCELOG_ASSERT(in_kernel_ > 0);
  --in_kernel_;
  if ((token & kLinkedSync) != 0) {
    operation.sync_result = result;
  } else {
    operation.result = result;
  }
  if (--operation.entries_in_kernel > 0) return;
  if (operation.transfer.is_ring_failure(operation.result)) {
    if (std::exchange(operation.resubmitted, true)) {
      execute_blocking(index, done);
    } else {
      waiting_.push_front(index);
    }
    return;
  }
  if (operation.result < 0 &&
      drop_refused_sync_flag(operation.request, static_cast<int>(-operation.result)))
    return waiting_.push_front(index);
  switch (operation.transfer.advance(operation.result)) {
    case Transfer::Next::kDone:
      release_done(index, done);
      return;
    case Transfer::Next::kContinue:
      waiting_.push_front(index);
      return;
    case Transfer::Next::kFail:
      break;
  }
  release(index, transfer_error(operation.request, operation.transfer), done);
}

/// Completes a successful operation, with the result of its linked sync if that has run.
void UringIoQueue::release_done(std::size_t index, std::vector<IoCompletion>& done) {
  const Operation& operation = operations_[index];
  Transfer sync(IoRequest::Kind::kSync, 0);
  // The submitting thread starts a linked sync after the write. If that thread has exited, the
  // kernel fails the sync with EFAULT instead. A sync that runs has no address that could cause
  // this error.
  const bool has_run = operation.sync_result && *operation.sync_result != -EFAULT &&
                       !sync.is_ring_failure(*operation.sync_result) &&
                       sync.advance(*operation.sync_result) != Transfer::Next::kContinue;
  Status status;
  if (sync.error_number() != 0) {
    status = as_sync_failure(
        os_error(sync.error_number(), "cannot sync", operation.request.file->path()));
  }
  const bool is_synced = has_run || syncs_by_flag(operation.request);
  release(index, std::move(status), done);
  done.back().synced = is_synced;
}

void UringIoQueue::wake() {
  if (in_blocking_call_) return;  // that poll returns soon without sleeping
  if (wake_sent_.exchange(true, std::memory_order_acq_rel)) return;
  const std::uint64_t one = 1;
  ONCELOG_ASSERT(::write(event_.get(), &one, sizeof one) == sizeof one);
}

void UringIoQueue::execute_small_writes(std::vector<IoCompletion>& done) {
  if (!small_writes_.waiting()) return;
  if (!waiting_.empty()) enter(nullptr);  // lets the other requests run concurrently
  in_blocking_call_ = true;
  small_writes_.execute_all(done);
  in_blocking_call_ = false;
}

void UringIoQueue::execute_blocking(std::size_t index, std::vector<IoCompletion>& done) {
  Operation& operation = operations_[index];
  in_blocking_call_ = true;
  done.push_back(execute(std::move(operation.request), operation.transfer));
  in_blocking_call_ = false;
  operation.request = IoRequest{};
  free_operations_.push_back(index);
}

std::size_t UringIoQueue::poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) {
  const Deadline deadline(timeout_ns);
  const std::size_t before = done.size();
  std::move(completed_early_.begin(), completed_early_.end(), std::back_inserter(done));
  completed_early_.clear();
  execute_small_writes(done);
  small_writes_.collect(done);
  bool woken = false;
  const auto finished = [&] { return woken || done.size() > before || deadline.passed(); };
  do {
    const bool sleeps = !finished();
    if (sleeps && in_kernel_ == 0 && workers_->in_flight() == 0 && waiting_.size() == 1 &&
        operations_[waiting_.front()].request.may_block) {
      execute_blocking(waiting_.front(), done);
      waiting_.pop_front();
    } else {
      enter(sleeps ? &deadline : nullptr);
    }
    woken = reap(done);
    small_writes_.collect(done);
  } while (!finished());
  // Resubmit now instead of in the next poll, because the caller may sleep on the ring's
  // descriptor.
  enter(nullptr);
  if (can_submit()) wake();  // the kernel was short of memory: poll again
  const std::size_t taken = done.size() - before;
  in_flight_ -= taken;
  return taken;
}

}  // namespace oncelog
