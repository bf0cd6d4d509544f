// The producer's identity and retries.
#include "txn/client/producer_session.h"

#include <array>
#include <vector>

#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// Errors that clear without intervention.
constexpr std::array kTransientErrors{
    ErrorCode::kBusy, ErrorCode::kDiskFull, ErrorCode::kConcurrentTransactions,
    ErrorCode::kCoordinatorLoading, ErrorCode::kCoordinatorNotAvailable};
/// Errors that last until the store or the log is reopened.
constexpr std::array kReopenErrors{ErrorCode::kNotOpen, ErrorCode::kIo, ErrorCode::kNotCoordinator};
/// What the logs and the coordinator return for a transaction that the latter has aborted.
constexpr std::array kAbortedErrors{ErrorCode::kProducerFenced, ErrorCode::kInvalidProducerEpoch,
                                    ErrorCode::kInvalidProducerIdMapping,
                                    ErrorCode::kInvalidTxnState};
/// What a log returns if it lacks the transaction's previous batch, or all its batches.
constexpr std::array kLostBatchErrors{ErrorCode::kOutOfOrderSequence, ErrorCode::kBusy};

/// The coordinator reports a full disk with the same code as a full queue.
bool is_due_to_full_disk(const Error& error, const StoreCore& store) {
  return error.code == ErrorCode::kDiskFull ||
         (error.code == ErrorCode::kCoordinatorNotAvailable &&
          std::ranges::count(store.data_dirs(), DataDirSummary::State::kFull,
                             &DataDirSummary::state) > 0);
}

}  // namespace

Result<OffsetStore*> ProducerSession::offsets() const {
  if (backend_.offsets != nullptr) return &*backend_.offsets;
  return make_error(ErrorCode::kInvalidArgument, "committing offsets requires Backend::offsets");
}

bool ProducerSession::may_retry(const Error& error) const {
  // A log dropped its unsynced batches and verification state. The next attempt restores both.
  if (was_reloaded()) return true;
  const auto is_one_of = [&](const auto& codes) {
    return std::ranges::find(codes, error.code) != codes.end();
  };
  return is_one_of(kTransientErrors) || (options_.reopen && is_one_of(kReopenErrors));
}

Result<ProducerIdentity> ProducerSession::new_identity(const std::function<Status()>& on_assigned) {
  InitProducer request;
  request.timeout_ms = options_.transaction_timeout_ms;
  if (is_transactional()) request.transactional_id = options_.transactional_id;
  ProducerIdentity assigned;
  const auto attempt = [&]() -> Status {
    const auto start = [&](const auto& done) {
      const auto on_identity = [this, &on_assigned, done](const Result<ProducerIdentity>& next) {
        if (next.ok()) take_lease();
        const Status taken = next.ok() && on_assigned ? on_assigned() : Status();
        done(taken.ok() ? next : taken.error());
      };
      coordinator().init_producer(
          request, on_identity,
          {sync_mode() == AppendSync::kDeferred, options_.two_phase, options_.keep_prepared, true});
    };
    ONCELOG_TRY_ASSIGN(assigned, wait_for<ProducerIdentity>(store().shard(), start));
    return {};
  };
  ONCELOG_TRY(with_retries([&] { return retry_with_closed_logs(attempt(), attempt); }));
  return assigned;
}

void ProducerSession::take_lease() {
  if (!is_transactional()) return;
  const Result<TxnMetadata*> txn = coordinator().find(options_.transactional_id);
  if (txn.ok()) lease_ = (*txn)->ensure_lease();
}

Error ProducerSession::with_causes(Error error) const {
  if (std::ranges::count(kAbortedErrors, error.code) > 0 && lease_ != nullptr &&
      lease_->has_timed_out(identity_)) {
    error.message = "the transaction of \"" + options_.transactional_id + "\" timed out after " +
                    std::to_string(options_.transaction_timeout_ms) + " ms and was aborted; ";
    error.message += retry_cause_ && is_due_to_full_disk(*retry_cause_, store())
                         ? "free disk space, and open a new producer"
                         : "raise transaction_timeout_ms (transaction.timeout.ms), or lower the "
                           "consumer's records_max (max.poll.records)";
  }
  if (retry_cause_ && retry_cause_->code != error.code)
    error.message = "gave up retrying after \"" + to_string(*retry_cause_) +
                    "\"; the last attempt failed with: " + error.message;
  return error;
}

Status ProducerSession::check_not_reopening() const {
  if (!is_reopening_) return {};
  return make_error(ErrorCode::kInvalidArgument, "reopen must not call its producer");
}

Result<Backend> ProducerSession::reopen(const Error& why) {
  is_reopening_ = true;
  try {
    Result<Backend> reopened = options_.reopen(why);
    is_reopening_ = false;
    return reopened;
  } catch (...) {
    is_reopening_ = false;
    throw;
  }
}

/// After a failed write, it can be the producer's own append or sync that reloads the log, which
/// then refuses it because its earlier batches are gone. Only then is it known which ones to send
/// again. That needs no pause, so it does not depend on the delivery timeout.
Status ProducerSession::attempt_and_resend(const Attempt& attempt) {
  for (bool is_repeated = false;; is_repeated = true) {
    recoveries_before_attempt_ = count_recoveries_();
    Status status = attempt();
    if (status.ok() || std::ranges::count(kLostBatchErrors, status.error().code) == 0 ||
        !was_reloaded())
      return status;
    if (is_repeated) {
      return make_error(ErrorCode::kIo,
                        "a log dropped the producer's unsynced records after a failed write")
          .at(status.error().path);
    }
  }
}

Status ProducerSession::with_retries(const Attempt& attempt) {
  retry_cause_.reset();
  bool has_warned = false;
  // Pauses are counted, not measured: a clock may jump.
  for (std::int64_t paused_ms = 0;; paused_ms += options_.retry_ms) {
    Status status = attempt_and_resend(attempt);
    if (status.ok()) return status;
    if (!may_retry(status.error())) return with_causes(std::move(status).error());
    if (paused_ms >= options_.delivery_timeout_ms) {
      Error error = with_causes(std::move(status).error());
      if (paused_ms == 0) return error;
      error.message += "; the retries timed out after " + std::to_string(paused_ms) +
                       " ms; raise delivery_timeout_ms (delivery.timeout.ms) to wait longer";
      return error;
    }
    if (!retry_cause_) retry_cause_ = status.error();
    if (!has_warned && is_due_to_full_disk(status.error(), store())) {
      has_warned = true;
      store().events().emit(StoreEvent::Kind::kWarning, {},
                            "a producer is waiting for disk space, for up to delivery_timeout_ms=" +
                                std::to_string(options_.delivery_timeout_ms) + ": " +
                                to_string(status.error()));
    }
    store().clock().sleep_ns(saturated_ns(options_.retry_ms));
    if (!options_.reopen) continue;
    Result<Backend> reopened = reopen(status.error());
    if (!reopened.ok()) continue;
    if (reopened->store == nullptr || reopened->coordinator == nullptr) {
      return make_error(ErrorCode::kInvalidArgument, "reopen returned a null store or coordinator");
    }
    backend_ = std::move(reopened).value();
    ++generation_;
    ONCELOG_TRY(wait_for_status(store().shard(), [this](const Done& done) {
      take_lease();
      done({});
    }));
  }
}

Status ProducerSession::retry_with_closed_logs(Status failed, const Attempt& attempt) const {
  if (failed.ok() || failed.error().code != ErrorCode::kConcurrentTransactions) return failed;
  const auto list = [&] { return coordinator().closed_partitions(options_.transactional_id); };
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> closed,
                     run_and_wait<std::vector<TopicPartition>>(store().shard(), list));
  return closed.empty() ? std::move(failed) : store().with_borrowed_logs(closed, attempt);
}

}  // namespace oncelog
