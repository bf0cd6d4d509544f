// Posts batches to their logs' shards, and collects the results.
#include "txn/client/batch_pipeline.h"

#include <utility>

#include "txn/shard/shard_calls.h"

namespace oncelog {

/// THREADS  the log's shard, until `is_done`.
class BatchPipeline::Append final : public AppendOp, public std::enable_shared_from_this<Append> {
 public:
  explicit Append(std::shared_ptr<std::atomic<bool>> has_failed)
      : has_failed_(std::move(has_failed)) {
    may_wait = true;  // the producer bounds the memory
  }

  void start(LogCore& log) {
    // A log that has expired the producer would accept any sequence.
    if (*has_failed_) return complete(make_error(ErrorCode::kBusy, "an earlier batch has failed"));
    self_ = shared_from_this();
    log.append(*this);
  }
  void complete(Result<AppendResult> outcome) override {
    const std::shared_ptr<Append> self = std::move(self_);
    timer.skip();
    if (outcome.ok()) {
      stored_ = *outcome;
    } else {
      *has_failed_ = true;
    }
    is_done_ = true;
    if (waiter_) waiter_({});
  }
  void when_done(const Done& done) {
    if (is_done_) return done({});
    waiter_ = done;
  }
  bool is_done() const { return is_done_; }
  const std::optional<AppendResult>& stored() const { return stored_; }

 private:
  const std::shared_ptr<std::atomic<bool>> has_failed_;
  std::shared_ptr<Append> self_;  // while the log has it
  std::optional<AppendResult> stored_;
  std::atomic<bool> is_done_{false};
  Done waiter_;
};

bool BatchPipeline::submit(PendingBatch& batch, LogAppend append) {
  const auto op = std::make_shared<Append>(has_failed_);
  op->options = append.options;
  op->defer_sync = append.defer_sync;
  op->checks_timestamps = append.checks_timestamps;
  if (append.log == nullptr || !append.log->validate(std::move(append.bytes), *op).ok())
    return false;
  memory_bytes_ += sizeof(Entry) + sizeof(Append) + batch.bytes.size() +
                   batch.callbacks.capacity() * sizeof(DeliveryCallback);
  record_count_ += batch.record_count;
  entries_.push_back({std::move(batch), append.log, op});
  append.log->route().post([log = append.log, op] { op->start(*log); });
  return true;
}

std::vector<BatchPipeline::Finished> BatchPipeline::take_all() {
  // The last one first, so that one wait usually covers all.
  for (std::size_t left = entries_.size(); left > 0; --left) {
    const Entry& entry = entries_[left - 1];
    const auto wait = [&entry](const Done& done) { entry.append->when_done(done); };
    if (!entry.append->is_done() && !wait_for_status(entry.log->route(), wait).ok()) break;
  }
  std::vector<Finished> all;
  all.reserve(entries_.size());
  for (Entry& entry : entries_) {
    const bool is_done = entry.append->is_done();
    if (is_done) entry.batch.accepted_at = entry.append->result.first_offset;
    all.push_back({std::move(entry.batch), is_done ? entry.append->stored() : std::nullopt});
  }
  *this = {};
  return all;
}

}  // namespace oncelog
