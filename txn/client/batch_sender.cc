// The delivery of a producer's batches.
#include "txn/client/batch_sender.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/append_together.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

/// The date may have stepped since the producer stamped a record. The log therefore checks such a
/// batch only if a timestamp of the caller may be out of range.
bool needs_timestamp_check(const TimestampSources& sources, const LogCore& log, Clock& clock) {
  if (!sources.has_producers || sources.callers_min < 0) return true;
  if (sources.callers_min > sources.callers_max) return false;
  const LogOptions options = log.options();
  const TimestampMs now_ms = std::max<TimestampMs>(clock.wall_ms(), 0);
  return now_ms - sources.callers_min > options.timestamp_before_max_ms ||
         sources.callers_max - now_ms > options.timestamp_after_max_ms;
}

}  // namespace

LogAppend BatchSender::prepare_append(PendingBatch& batch) const {
  const std::shared_ptr<LogCore> log = session_.store().find(batch.partition).open;
  batch.log = log;
  batch.recoveries = log == nullptr ? 0 : log->recoveries();
  // An offset that is reported to a callback must not change when lost batches are resent.
  const bool defers = session_.sync_mode() == AppendSync::kDeferred && !batch.has_callbacks();
  // Copied, because the log modifies the buffer and may still write it after reporting a failure.
  LogAppend append{log, Buffer::copy_of(batch.bytes.bytes()), {.guard = batch.guard}, defers};
  append.checks_timestamps =
      log == nullptr || needs_timestamp_check(batch.timestamps, *log, session_.store().clock());
  return append;
}

bool BatchSender::submit(PendingBatch& batch) {
  if (session_.is_transactional() && !writes_.is_writing_to(batch.partition)) return false;
  const bool starts_wait = !callbacks_since_ns_ && batch.has_callbacks();
  if (!pipeline_.submit(batch, prepare_append(batch))) return false;
  if (starts_wait) callbacks_since_ns_ = session_.store().clock().monotonic_ns();
  return true;
}

bool BatchSender::is_due(std::int64_t now_ns) const {
  if (pipeline_.empty()) return false;
  if (pipeline_.has_failed() || pipeline_.memory_bytes() >= kRetainedBytesMax) return true;
  return callbacks_since_ns_ &&
         now_ns - *callbacks_since_ns_ >= saturated_ns(session_.options().linger_ms);
}

std::vector<PendingBatch> BatchSender::take_submitted() {
  callbacks_since_ns_.reset();
  std::vector<PendingBatch> batches;
  std::set<TopicPartition> failed;
  for (auto& [batch, stored] : pipeline_.take_all()) {
    if (stored && !failed.contains(batch.partition)) {
      static_cast<void>(on_result(batch, *stored));
    } else {
      failed.insert(batch.partition);
    }
    batches.push_back(std::move(batch));
  }
  return batches;
}

/// Submits `batches` too, so that they share the flushes of the earlier ones.
void BatchSender::join_submitted(std::vector<PendingBatch>& batches) {
  std::vector<PendingBatch> refused;
  for (PendingBatch& batch : batches) {
    if (!submit(batch)) refused.push_back(std::move(batch));
  }
  batches = take_submitted();
  std::ranges::move(refused, std::back_inserter(batches));
}

std::exception_ptr BatchSender::deliver(std::vector<PendingBatch>& batches) {
  if (has_submitted()) join_submitted(batches);
  std::exception_ptr thrown;
  while (true) {
    round_.clear();
    std::map<TopicPartition, const PendingBatch*> first_unstored;
    for (PendingBatch& batch : batches) {
      if (batch.outcome && batch.outcome->ok()) continue;
      const auto [first, is_first] = first_unstored.emplace(batch.partition, &batch);
      if (!is_first) batch.outcome = first->second->outcome;
      if (is_first && !batch.outcome) round_.push_back(&batch);
    }
    if (round_.empty()) return thrown;
    const std::exception_ptr interrupted = send_round();
    if (!thrown) thrown = interrupted;
  }
}

/// Gives each batch of the round an outcome.
std::exception_ptr BatchSender::send_round() {
  if (session_.is_transactional()) {
    for (const PendingBatch* const batch : round_)
      writes_.track(batch->partition);
  }
  Status status;
  std::exception_ptr thrown;
  try {
    status = session_.with_retries([this] { return try_to_send(); });
  } catch (...) {
    thrown = std::current_exception();
    status = make_error(ErrorCode::kIo, "an exception interrupted the retries of the batch");
  }
  for (PendingBatch* const batch : round_) {
    if (!batch->outcome) batch->outcome = status.error();
  }
  return thrown;
}

/// Makes one attempt, and returns the error of a batch that should be retried.
Status BatchSender::try_to_send() {
  std::vector<PendingBatch*> left = round_;
  std::erase_if(left, [](const PendingBatch* batch) { return batch->outcome.has_value(); });
  if (session_.is_transactional()) ONCELOG_TRY(writes_.join(left));
  Status retriable;
  const auto finish = [&](PendingBatch& batch, const Result<AppendResult>& result) {
    if (Status status = on_result(batch, result); !status.ok()) retriable = std::move(status);
  };
  std::vector<PendingBatch*> appended;
  std::vector<LogAppend> appends;
  for (PendingBatch* const batch : left) {
    LogAppend append = prepare_append(*batch);
    if (const Result<bool> buried = is_buried(*batch); !buried.ok()) {
      finish(*batch, buried.error());
    } else if (*buried) {
      finish(*batch, AppendResult{.first_offset = batch->accepted_at, .durable = true});
    } else {
      appended.push_back(batch);
      appends.push_back(std::move(append));
    }
  }
  const std::vector<Result<AppendResult>> results = append_together(std::move(appends));
  ONCELOG_ASSERT(results.size() == appended.size());
  for (std::size_t i = 0; i < results.size(); ++i)
    finish(*appended[i], results[i]);
  return retriable;
}

/// Whether the log durably has a later batch of the producer, and therefore this one. It would not
/// recognize a retry, because it remembers only the last batches.
Result<bool> BatchSender::is_buried(const PendingBatch& batch) {
  const std::shared_ptr<LogCore> log = batch.log.lock();
  if (batch.accepted_at == kNoOffset || log == nullptr) return false;
  const auto has_later = [&]() -> Result<bool> {
    constexpr std::int64_t kSequences = std::int64_t{1} << 31;
    if (!log->has_current_producers()) return make_error(ErrorCode::kBusy, "the log is reloading");
    const KnownProducer* const known = log->producers().producers().find(batch.producer.id);
    if (known == nullptr || known->epoch != batch.producer.epoch || !known->has_batches())
      return false;
    return (kSequences + known->last_sequence() - batch.next_sequence) % kSequences <
           kSequences / 2;
  };
  return wait_for<bool>(log->route(), [&](const ResultCallback<bool>& done) {
    log->make_durable([&has_later, done](const Status& flushed) {
      done(flushed.ok() ? has_later() : flushed.error());
    });
  });
}

/// Sets the outcome, or returns the error after which the batch should be retried.
Status BatchSender::on_result(PendingBatch& batch, const Result<AppendResult>& result) {
  if (result.ok()) {
    if (session_.is_transactional()) writes_.on_stored(batch, result->durable);
    batch.outcome = result->first_offset;
    return {};
  }
  Error error = result.error();
  if (error.path.empty()) error.path = to_string(batch.partition);
  if (session_.may_retry(error)) return error;
  batch.outcome = session_.with_causes(std::move(error));
  return {};
}

std::uint64_t BatchSender::count_recoveries() const {
  if (session_.is_transactional()) return writes_.count_recoveries();
  std::uint64_t count = 0;
  for (const PendingBatch* const batch : round_) {
    const std::shared_ptr<LogCore> log = session_.store().find(batch->partition).open;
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
