// The delivery of a producer's batches.
#include "txn/client/batch_sender.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/engine/log/append_together.h"

namespace oncelog {

std::exception_ptr BatchSender::deliver(std::vector<PendingBatch>& batches) {
  in_flight_ = batches;
  if (session_.is_transactional()) {
    for (const PendingBatch& batch : batches)
      writes_.track(batch.partition);
  }
  Status status;
  std::exception_ptr thrown;
  try {
    status = session_.with_retries([this] { return try_to_send(); });
  } catch (...) {
    thrown = std::current_exception();
    status = make_error(ErrorCode::kIo, "an exception interrupted the retries of the batch");
  }
  in_flight_ = {};
  for (PendingBatch& batch : batches) {
    if (!batch.outcome) batch.outcome = status.error();
  }
  return thrown;
}

/// Makes one attempt, and returns the error of a batch that should be retried.
Status BatchSender::try_to_send() {
  std::vector<PendingBatch*> left;
  left.reserve(in_flight_.size());
  for (PendingBatch& batch : in_flight_) {
    if (!batch.outcome) left.push_back(&batch);
  }
  if (session_.is_transactional()) ONCELOG_TRY(writes_.join(left));
  std::vector<LogAppend> appends;
  appends.reserve(left.size());
  for (PendingBatch* const batch : left) {
    const std::shared_ptr<LogCore> log = session_.store().find(batch->partition).open;
    batch->log = log;
    batch->recoveries = log == nullptr ? 0 : log->recoveries();
    // An offset that is reported to a callback must not change when lost batches are resent.
    const bool reported = std::ranges::any_of(
        batch->callbacks, [](const DeliveryCallback& done) { return done != nullptr; });
    // Copied, because the log modifies the buffer and may still write it after reporting a failure.
    appends.push_back({log,
                       Buffer::copy_of(batch->bytes.bytes()),
                       {.guard = batch->guard},
                       session_.sync_mode() == AppendSync::kDeferred && !reported});
  }
  const std::vector<Result<AppendResult>> results = append_together(std::move(appends));
  ONCELOG_ASSERT(results.size() == left.size());
  Status retriable;
  for (std::size_t i = 0; i < results.size(); ++i) {
    PendingBatch& batch = *left[i];
    if (results[i].ok()) {
      if (session_.is_transactional()) writes_.on_stored(batch, results[i]->durable);
      batch.outcome = results[i]->first_offset;
      continue;
    }
    Error error = results[i].error();
    if (error.path.empty()) error.path = to_string(batch.partition);
    if (session_.may_retry(error)) {
      retriable = std::move(error);
    } else {
      batch.outcome = session_.with_causes(std::move(error));
    }
  }
  return retriable;
}

std::uint64_t BatchSender::count_recoveries() const {
  if (session_.is_transactional()) return writes_.count_recoveries();
  std::uint64_t count = 0;
  for (const PendingBatch& batch : in_flight_) {
    const std::shared_ptr<LogCore> log = session_.store().find(batch.partition).open;
    if (log != nullptr) count += log->recoveries();
  }
  return count;
}

std::exception_ptr run_callbacks(const std::vector<PendingBatch>& batches) {
  std::exception_ptr thrown;
  for (const PendingBatch& batch : batches) {
    ONCELOG_ASSERT(batch.outcome.has_value());
    const Result<Offset>& first = *batch.outcome;
    for (std::size_t i = 0; i < batch.callbacks.size(); ++i) {
      if (!batch.callbacks[i]) continue;
      try {
        batch.callbacks[i](first.ok() ? Result<Offset>(*first + static_cast<Offset>(i)) : first);
      } catch (...) {
        if (!thrown) thrown = std::current_exception();
      }
    }
  }
  return thrown;
}

}  // namespace oncelog
