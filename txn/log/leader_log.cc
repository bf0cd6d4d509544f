// Appends to an internal log, and waits for their replication.
#include "txn/log/leader_log.h"

#include <string>

#include "storage/io/shortage.h"

namespace oncelog {

class LeaderLog::Append final : public AppendOp {
 public:
  Append(std::shared_ptr<LeaderLog> log, Done done)
      : log_(std::move(log)),
        deadline_ns_(deadline_after(log_->log_->shard().io().clock(), log_->timeout_ms_)),
        done_(std::move(done)) {}

  void complete(Result<AppendResult> outcome) override {
    const std::unique_ptr<Append> self(this);
    if (!outcome.ok()) return done_(log_->coordinator_error(std::move(outcome).error()));
    if (!log_->epoch_) return done_({});
    log_->await_commit({outcome->last_offset + 1, deadline_ns_, std::move(done_)});
  }

 private:
  const std::shared_ptr<LeaderLog> log_;
  const std::int64_t deadline_ns_;
  Done done_;
};

std::int64_t deadline_after(Clock& clock, std::int64_t timeout_ms) {
  constexpr std::int64_t kNsPerMs = 1'000'000;
  if (timeout_ms < 0) return kNoDeadline;
  const std::int64_t now_ns = clock.monotonic_ns();
  const bool fits = timeout_ms < (kNoDeadline - now_ns) / kNsPerMs;
  return fits ? now_ns + timeout_ms * kNsPerMs : kNoDeadline;
}

Error LeaderLog::coordinator_error(Error error) const {
  if (!epoch_) return error;
  const ErrorCode code = error.code;
  if (code == ErrorCode::kDiskFull || code == ErrorCode::kBusy || is_shortage(error)) {
    error.code = ErrorCode::kCoordinatorNotAvailable;
  } else if (code == ErrorCode::kFencedLeaderEpoch || code == ErrorCode::kUnknownLeaderEpoch ||
             code == ErrorCode::kNotLeader || code == ErrorCode::kNotOpen ||
             code == ErrorCode::kIo) {
    error.code = ErrorCode::kNotCoordinator;
  }
  return error;
}

Status LeaderLog::check_epoch() const {
  if (!epoch_) return {};
  if (has_resigned_) {
    return make_error(ErrorCode::kNotCoordinator, "the partition was unloaded")
        .at(to_string(log_->name()));
  }
  const std::optional<EpochEntry> latest = log_->epochs().latest();
  const LeaderEpoch current = latest ? latest->epoch : kNoLeaderEpoch;
  if (current == *epoch_) return {};
  return make_error(
             *epoch_ < current ? ErrorCode::kFencedLeaderEpoch : ErrorCode::kUnknownLeaderEpoch,
             "the coordinator has leader epoch " + std::to_string(*epoch_) + ", but the log has " +
                 std::to_string(current))
      .at(to_string(log_->name()));
}

void LeaderLog::append(Buffer bytes, VerificationToken guard, AppendSync sync, Done done,
                       BatchLimit limit) {
  if (log_->route().is_here()) return start(std::move(bytes), guard, sync, std::move(done), limit);
  log_->route().post([self = shared_from_this(), batch = std::make_shared<Buffer>(std::move(bytes)),
                      guard, sync, limit, then = std::move(done)]() mutable {
    self->start(std::move(*batch), guard, sync, std::move(then), limit);
  });
}

void LeaderLog::start(Buffer bytes, VerificationToken guard, AppendSync sync, Done done,
                      BatchLimit limit) {
  if (has_resigned_) return done(check_epoch());
  if (is_under_min_isr_) {
    return done(make_error(ErrorCode::kCoordinatorNotAvailable,
                           "the partition has fewer in-sync replicas than min.insync.replicas")
                    .at(to_string(log_->name())));
  }
  auto op = std::make_unique<Append>(shared_from_this(), std::move(done));
  op->options.origin = AppendOrigin::kCoordinator;
  op->options.leader_epoch = epoch_;
  op->options.guard = guard;
  op->limit = limit;
  if (!epoch_) {
    op->options.durability = Durability::kDurable;
    op->defer_sync = sync == AppendSync::kDeferred;
    // A replicated append must not wait for room: it could follow the next `await_end`.
    op->may_wait = true;
  }
  Status input = log_->validate(std::move(bytes), *op);
  if (!input.ok()) return op.release()->complete(std::move(input).error());
  log_->append(*op.release());  // `complete` takes ownership back
}

void LeaderLog::await_end(std::function<void(Result<Offset>)> done) {
  // The flush settles the appends of an earlier term.
  const Done flushed = [self = shared_from_this(), done = std::move(done)](Status status) {
    if (status.ok()) status = self->check_epoch();
    if (!status.ok()) return done(status.error());
    const Offset end = self->log_->view().offsets().written_end;
    self->await_commit({end, kNoDeadline, [end, done](const Status& committed) {
                          done(committed.ok() ? Result<Offset>(end) : committed.error());
                        }});
  };
  log_->route().post([log = log_, flushed] { log->make_durable(flushed); });
}

void LeaderLog::resign() {
  if (!epoch_ || has_resigned_.exchange(true)) return;
  log_->route().post([self = shared_from_this()] {
    if (self->poll_ != 0) self->log_->cancel_waits(self->poll_, self->poll_);
  });
}

void LeaderLog::await_commit(Uncommitted append) {
  uncommitted_.push_back(std::move(append));
  if (uncommitted_.size() == 1)
    log_->route().post([self = shared_from_this()] { self->advance(); });
}

/// The high watermark alone proves nothing: after a change of leader, the log may have other
/// records at the same offsets. Those would belong to a later epoch.
void LeaderLog::advance() {
  Status leading = check_epoch();
  if (!leading.ok()) leading = coordinator_error(leading.error());
  const Offset high_watermark = log_->view().offsets().high_watermark;
  const std::int64_t now_ns = log_->shard().io().clock().monotonic_ns();
  while (!uncommitted_.empty()) {
    const Uncommitted& first = uncommitted_.front();
    Status outcome = leading;
    if (leading.ok() && first.end > high_watermark) {
      if (first.deadline_ns > now_ns) break;
      outcome =
          make_error(ErrorCode::kCoordinatorNotAvailable,
                     "the record was not replicated within " + std::to_string(timeout_ms_) + " ms")
              .at(to_string(log_->name()))
              .with_offset(first.end - 1);
    }
    first.done(outcome);
    uncommitted_.pop_front();
  }
  if (uncommitted_.empty()) return;
  poll_ = log_->next_wait_id();
  const auto polled = [self = shared_from_this()](const Result<WaitOutcome>& outcome) {
    self->on_polled(outcome);
  };
  log_->when_replicated({uncommitted_.front().end - 1, Isolation::kReadUncommitted, polled, poll_,
                         uncommitted_.front().deadline_ns},
                        epoch_.value_or(kNoLeaderEpoch));
}

void LeaderLog::on_polled(const Result<WaitOutcome>& outcome) {
  poll_ = 0;
  if (outcome.ok() || outcome.error().code == ErrorCode::kBusy)
    return log_->route().post([self = shared_from_this()] { self->advance(); });
  Error why = outcome.error();
  why.code = ErrorCode::kNotCoordinator;  // the records may still be committed by the next leader
  for (const Uncommitted& append : std::exchange(uncommitted_, {}))
    append.done(why);
}

}  // namespace oncelog
