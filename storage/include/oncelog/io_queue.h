// Asynchronous writes, syncs and reads of the I/O interface (oncelog/io.h).
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/buffer.h"
#include "oncelog/file_system.h"
#include "oncelog/result.h"

namespace oncelog {

/// One operation handed to an IoQueue. The file and the buffers are kept alive by the queue.
struct IoRequest {
  enum class Kind : std::uint8_t { kWrite, kSync, kRead };
  Kind kind = Kind::kWrite;
  std::uint64_t token = 0;  ///< chosen by the caller, returned in the completion
  std::shared_ptr<File> file;
  std::int64_t position = 0;    ///< kWrite, kRead
  std::vector<Buffer> buffers;  ///< kWrite: written consecutively; kRead: one buffer to fill
  /// Allows `poll` to run the operation as a blocking call, which saves a thread handoff but can
  /// exceed the timeout.
  bool may_block = true;
  /// kWrite: asks for a sync of the file directly after a complete write. A queue may ignore this;
  /// see `IoCompletion::synced`.
  bool then_sync = false;
  /// kSync and `then_sync`: if positive, only this many bytes at `position` have to become durable.
  /// Other writes to the file may then be lost. A write that syncs only its own bytes needs one
  /// system call, with RWF_DSYNC. A queue may ignore this and sync the whole file.
  std::int64_t sync_bytes = 0;
};

/// How a queue ran an operation.
enum class IoPath : std::uint8_t {
  kOther,     ///< simulated, rejected or not reported
  kRing,      ///< through io_uring
  kWorker,    ///< by a system call on a worker thread
  kBlocking,  ///< by a system call inside `poll`
};

/// The result of one operation, which returns ownership of its buffers.
struct IoCompletion {
  IoRequest::Kind kind = IoRequest::Kind::kWrite;
  std::uint64_t token = 0;
  Status status;           ///< a write succeeds only when every byte is written
  std::int64_t bytes = 0;  ///< kRead: bytes read, fewer than asked only at the end of the file
  std::vector<Buffer> buffers;
  IoPath path = IoPath::kOther;
  /// The sync of `IoRequest::then_sync` ran, and `status` is its result. Otherwise the caller has
  /// to submit one. A failed write with `IoRequest::sync_bytes` may have failed in either step.
  bool synced = false;
};

/// Asynchronous writes, syncs and reads of one shard.
///
/// Operations in flight are unordered: to order two, wait for the first. A sync covers the writes
/// whose completion was polled before it was submitted. Short writes are completed, EINTR and
/// EAGAIN are retried, and requests wait while the ring is full. A request that the kernel never
/// started is retried too. A sync that ran and failed is never retried.
///
/// THREADS  one driver at a time (need not be the same thread); `wake` from any thread.
class IoQueue {
 public:
  IoQueue() = default;
  IoQueue(const IoQueue&) = delete;
  IoQueue& operator=(const IoQueue&) = delete;
  /// Waits for everything in flight.
  virtual ~IoQueue() = default;

  /// Queues an operation. Errors are reported in its completion.
  virtual void submit(IoRequest request) = 0;
  /// Submits queued operations, appends completions to `done` and returns their number. Waits up to
  /// `timeout_ns` for a completion or a `wake`: 0 does not wait, and -1 has no limit.
  virtual std::size_t poll(std::vector<IoCompletion>& done, std::int64_t timeout_ns) = 0;
  /// Makes the current or next `poll` return. Thread-safe, but not async-signal-safe.
  virtual void wake() = 0;
  /// Operations submitted and not yet returned by `poll`.
  virtual std::size_t in_flight() const = 0;
  /// A descriptor that is readable when `poll` has something to do (completion or wake); for the
  /// caller's event loop. -1 in the simulator.
  virtual int native_handle() const noexcept = 0;
};

}  // namespace oncelog
