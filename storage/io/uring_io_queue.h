// IoQueue on one io_uring.
//
// An operation waits in a FIFO, runs in the kernel, and completes. A short write or an interruption
// returns it to the head of the FIFO. The kernel never has more operations than the completion ring
// holds, so no completion is dropped.
//
// The ring hands every sync and, on most file systems, every buffered write to a kernel thread.
// That costs more than a small write, and much more under CPU contention. So for requests with
// `may_block`, `poll` uses blocking calls for small writes (see small_writes.h) and for a single
// operation that it would sleep for. Everything else runs concurrently in the ring.
//
// A write that has to sync only its own bytes carries RWF_DSYNC, which needs no kernel thread if
// the write is direct. Any other write with `then_sync` is linked to its sync, so that the sync
// starts without the driver. A link holds only within one submission, so the sync is dropped if the
// kernel takes just the write.
//
// A request that the ring fails to run (Transfer::is_ring_failure) is submitted once more, and then
// executed by a blocking call, which needs no kernel thread.
//
// The kernel completes a request on the thread that submitted it, and the driver of a shard
// changes. So an idle ring holds no request: `wake` writes to an eventfd that is polled next to the
// ring. A driver with a RingAvoidance takes the ring's completions, but passes the FIFO to worker
// threads, which take the place of the kernel's.
//
// INVARIANTS
//   The submission ring is empty between calls, so no driver submits the entries of another.
//   The buffers and iovecs of an operation stay alive until its completion is reaped. The
//   destructor waits for all completions.
// THREADS  one driver at a time; `wake` from any thread.
#pragma once

#include <sys/uio.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include <liburing.h>

#include "oncelog/io_queue.h"

#include "storage/io/monotonic_time.h"
#include "storage/io/posix_io_queue.h"
#include "storage/io/small_writes.h"
#include "storage/io/transfer.h"
#include "storage/io/unique_fd.h"

namespace oncelog {

class UringIoQueue final : public IoQueue {
 public:
  using SubmitCall = int (*)(io_uring*);

  /// `entries` is the size of the submission ring, 1..4096. When the kernel refuses, the message of
  /// the error names the cause (see uring_refusal.h). Tests replace `submit_call`.
  static Result<std::unique_ptr<IoQueue>> create(std::uint32_t entries, std::uint32_t workers_max,
                                                 SubmitCall submit_call = &io_uring_submit);
  UringIoQueue(const UringIoQueue&) = delete;
  UringIoQueue& operator=(const UringIoQueue&) = delete;
  ~UringIoQueue() override;

  void submit(IoRequest request) override;
  std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) override;
  void wake() override;
  std::size_t in_flight() const override { return in_flight_; }
  int native_handle() const noexcept override { return handle_.get(); }

 private:
  struct Operation {
    IoRequest request;
    Transfer transfer{IoRequest::Kind::kSync, 0};
    std::vector<iovec> iovecs;
    bool resubmitted = false;  // after a failure of the ring
    // A write and its linked sync are two entries, and are finished when both have completed.
    int entries_in_kernel = 0;
    std::int64_t result = 0;
    std::optional<std::int64_t> sync_result;
  };

  UringIoQueue() = default;
  Status start(std::uint32_t entries, std::uint32_t workers_max);

  std::size_t take_operation(IoRequest request, const Transfer& transfer);
  /// Whether an operation waits although the kernel could take it.
  bool can_submit() const { return !waiting_.empty() && in_kernel_ < in_kernel_max_; }
  /// Moves operations from the FIFO to the submission ring while both rings have room.
  void fill_ring();
  void prepare(Operation& operation, io_uring_sqe& entry);
  void add_sync(std::size_t index, io_uring_sqe& write);
  void prepare_write(Operation& operation, io_uring_sqe& entry);
  /// Passes the submission ring to the kernel. Returns whether it took an entry.
  bool submit_entries();
  void withdraw_entries();
  void pass_to_workers();
  /// Starts the waiting operations. With `wait_until`, also sleeps until one completes.
  void enter(const Deadline* wait_until);
  /// Takes all completions; returns whether `wake` was called.
  bool reap(std::vector<IoCompletion>& done);
  void finish(std::uint64_t token, std::int64_t result, std::vector<IoCompletion>& done);
  void release_done(std::size_t index, std::vector<IoCompletion>& done);
  /// These use blocking calls, for the small writes and for one operation that is not in the
  /// kernel.
  void execute_small_writes(std::vector<IoCompletion>& done);
  void execute_blocking(std::size_t index, std::vector<IoCompletion>& done);
  void release(std::size_t index, Status status, std::vector<IoCompletion>& done);

  io_uring ring_{};
  SubmitCall submit_call_ = nullptr;
  bool ring_created_ = false;
  UniqueFd event_;
  std::unique_ptr<PosixIoQueue> workers_;
  UniqueFd handle_;                     // readable while the ring, the eventfd or `workers_` is
  std::atomic<bool> wake_sent_{false};  // the eventfd is readable and poll has not seen it
  std::atomic<bool> in_blocking_call_{false};  // poll is in a blocking call

  std::deque<Operation> operations_;  // a deque keeps addresses stable
  std::vector<std::size_t> free_operations_;
  std::deque<std::size_t> waiting_;  // not in the kernel
  std::vector<IoCompletion>
      completed_early_;  // invalid or empty requests, completed without the kernel
  std::size_t in_kernel_ = 0;
  std::size_t in_kernel_max_ = 0;
  std::size_t in_flight_ = 0;
  SmallWrites small_writes_{[this] { wake(); }};  // last: its thread uses the eventfd
};

}  // namespace oncelog
