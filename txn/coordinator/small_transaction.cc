// Appends the batches of a small transaction, and decides it in the same message.
#include "txn/coordinator/small_transaction.h"

#include <utility>

#include "storage/journal/journal_format.h"

namespace oncelog {

SmallTransaction::SmallTransaction(Shard& control, TransactionalProducer producer,
                                   std::size_t batches)
    : control_(control), producer_(std::move(producer)), appends_(batches) {
  logs_.reserve(batches);
  partitions_.reserve(batches);
}

bool SmallTransaction::add(const std::shared_ptr<LogCore>& log, Buffer batch, AppendOrigin origin,
                           bool checks_timestamps) {
  if (log == nullptr || &log->shard() != &control_) return false;
  Append& append = appends_.at(logs_.size());
  append.transaction = this;
  append.options.origin = origin;
  append.checks_timestamps = checks_timestamps;
  append.may_wait = append.defer_sync = true;
  if (!log->validate(std::move(batch), append).ok()) return false;
  logs_.push_back(log);
  partitions_.push_back(log->name());
  entries_bytes_ +=
      std::int64_t{kJournalEntryBytes} + std::ssize(log->name().topic) + std::ssize(append.bytes);
  return true;
}

void SmallTransaction::commit(PartitionCoordinator& coordinator, Shard::Waiter& waiter) {
  if (!start_verifications() ||
      !coordinator.requests().add_without_record(producer_, logs_, partitions_, entries_bytes_))
    return waiter.finish();
  waiter_ = &waiter;
  steps_left_ = appends_.size() + 1;
  outcome_ = Outcome::kUndecided;
  if (stage_batches(coordinator.writer().log())) return decide(coordinator);
  store_partitions(coordinator);
  // Other logs could otherwise take the room in the frame first.
  static_cast<void>(coordinator.writer().log().stage_appends());
}

bool SmallTransaction::start_verifications() {
  for (std::size_t i = 0; i < logs_.size(); ++i) {
    if (!logs_[i]->route().is_here()) return false;
    const Result<VerificationToken> guard = logs_[i]->start_verification(
        producer_.identity.id, producer_.identity.epoch, 0, producer_.transaction_version);
    if (!guard.ok()) return false;
    appends_[i].options.guard = *guard;
  }
  return true;
}

/// Returns whether every batch is in the next frame. An append completes only after its log's
/// earlier ones, so the end of the log shows whether it was accepted.
bool SmallTransaction::stage_batches(LogCore& state_log) {
  bool is_accepted = true;
  for (std::size_t i = 0; i < logs_.size(); ++i) {
    const Offset end = logs_[i]->accepted_end();
    logs_[i]->append(appends_[i]);
    is_accepted = is_accepted && logs_[i]->accepted_end() > end;
  }
  return share_journal(state_log, logs_) && is_accepted;
}

void SmallTransaction::decide(PartitionCoordinator& coordinator) {
  outcome_ = Outcome::kInDoubt;
  control_.metrics().count_single_frame_commit();
  const auto on_ended = [this, &coordinator](const Result<TransactionEnd>& ended) {
    if (!ended.ok()) return store_partitions(coordinator);
    if (ended->complete) outcome_ = Outcome::kCommitted;
    next_identity_ = ended->next;
    finish_one();
  };
  coordinator.ender().end(producer_, {.commit = true, .until_complete = true}, on_ended,
                          std::make_shared<UnsyncedCommit>());
}

/// If this fails, the producer's next request meets the same error, and reports or retries it.
void SmallTransaction::store_partitions(PartitionCoordinator& coordinator) {
  coordinator.requests().add_partitions(
      producer_, partitions_, [this](const Status&) { finish_one(); }, AppendSync::kNow);
}

void SmallTransaction::Append::complete(Result<AppendResult> appended) {
  outcome = std::move(appended);
  transaction->control_.dispatch([owner = transaction] { owner->finish_one(); });
}

void SmallTransaction::finish_one() {
  if (--steps_left_ == 0) waiter_->finish();
}

}  // namespace oncelog
