// A log of an internal topic as its coordinator writes it, for one term of leadership.
//
// Without replication, an append is committed when it is durable. With it, the append is fenced by
// the leader epoch, and committed when the high watermark has passed it in that epoch.
//
// THREADS  any thread. Completions run on the log's shard.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "oncelog/append.h"
#include "oncelog/buffer.h"
#include "oncelog/result.h"

#include "txn/log/log_core.h"
#include "txn/log/shard_append.h"

namespace oncelog {

class LeaderLog : public std::enable_shared_from_this<LeaderLog> {
 public:
  /// Without `epoch`, the log is not replicated. A negative `timeout_ms` means none.
  explicit LeaderLog(std::shared_ptr<LogCore> log, std::optional<LeaderEpoch> epoch = {},
                     std::int64_t timeout_ms = -1)
      : log_(std::move(log)), epoch_(epoch), timeout_ms_(timeout_ms) {}

  const std::shared_ptr<LogCore>& core() const { return log_; }
  std::optional<LeaderEpoch> epoch() const { return epoch_; }

  /// Appends with coordinator origin, in the order of the calls, and calls `done` once the batch is
  /// committed. kDeferred applies only without replication. With it, errors are converted by
  /// `coordinator_error`, and kCoordinatorNotAvailable also reports a small ISR or a timeout.
  void append(Buffer bytes, VerificationToken guard, AppendSync sync, Done done,
              BatchLimit limit = BatchLimit::kOfLog);
  /// Returns the log end once the high watermark has reached it. Has no timeout.
  void await_end(std::function<void(Result<Offset>)> done);
  /// Fails waiting and later appends with kNotCoordinator. No effect without replication.
  void resign();
  void set_under_min_isr(bool is_under) { is_under_min_isr_ = is_under; }
  /// With replication, converts an error of the log into one on which a client retries.
  Error coordinator_error(Error error) const;

 private:
  class Append;
  struct Uncommitted {
    Offset end = 0;
    std::int64_t deadline_ns = kNoDeadline;
    Done done;
  };

  // The log's shard only.
  Status check_epoch() const;
  void start(Buffer bytes, VerificationToken guard, AppendSync sync, Done done, BatchLimit limit);
  void await_commit(Uncommitted append);
  void advance();
  void on_polled(const Result<WaitOutcome>& outcome);

  const std::shared_ptr<LogCore> log_;
  const std::optional<LeaderEpoch> epoch_;
  const std::int64_t timeout_ms_;
  std::atomic<bool> has_resigned_{false};
  std::atomic<bool> is_under_min_isr_{false};
  // The log's shard only. While the queue is not empty, `advance` is posted or one poll waits.
  std::deque<Uncommitted> uncommitted_;
  WaitId poll_ = 0;
};

/// The monotonic time after `timeout_ms`, or kNoDeadline if that is negative or too large.
std::int64_t deadline_after(Clock& clock, std::int64_t timeout_ms);

}  // namespace oncelog
