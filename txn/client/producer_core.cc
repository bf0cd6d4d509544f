// The calls that begin and end a producer's transactions.
//
// A commit can fail after the coordinator has stored its decision: a marker cannot be written yet,
// or the store fails before the result arrives. The producer cannot treat that as an abort, because
// the application would then send committed records again. Nor can it treat it as a commit. So the
// transaction stays open here, `failure` stays clear, and the producer keeps its old epoch. Ending
// a transaction raises the epoch by one, which lets the coordinator recognise a repeated request.
//
// After a commit whose outcome is unknown (`is_commit_in_doubt`):
//
//   Call             If the decision was stored               If it was not
//   `commit`         succeeds once all markers are written    commits now, if it still can
//   `abort`          fails, with kInvalidTxnState once the    aborts
//                    markers are written; `commit` still works
//   `begin`          fails with kInvalidTxnState              the same
//   a send           fails with kInvalidTxnState              the same
//   `complete`       `commit` for its token, else `abort`     the same
//   `flush`          does not show the outcome, and may fail  syncs the transaction's batches
//   a new producer   completes the commit                     aborts, unless it is prepared
//
// So the caller repeats `commit` until it succeeds, or reports that the producer was fenced or the
// transaction timed out. The repetition writes no record or input position twice. If the first
// attempt relied on the journal's order instead of a sync (`may_be_decided`), it asks the
// coordinator before it syncs or resends anything, because the logs reject the old epoch once they
// have their markers.
//
// Records and offsets are refused in this state. If the decision was stored, they would belong to
// an epoch that has ended. Their failure would set `failure`, which `commit` would then return
// although the transaction has committed.
#include "txn/client/producer_core.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "oncelog/consumer.h"

#include "txn/records/fingerprint.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

Error not_two_phase() {
  return make_error(ErrorCode::kInvalidArgument,
                    "prepare and complete require ProducerOptions::two_phase "
                    "(transaction.two.phase.commit.enable)");
}

/// Whether the coordinator has certainly not decided the transaction, or was never asked.
bool is_refusal(const Error& error) {
  return error.code == ErrorCode::kProducerFenced ||
         error.code == ErrorCode::kInvalidProducerEpoch ||
         error.code == ErrorCode::kInvalidTxnState || error.code == ErrorCode::kInvalidArgument;
}

/// If a claim on the input's offsets outlived the call that made it, a fenced producer would block
/// its successor. So this releases the claim when that call returns. From then on, the offset store
/// shows the offsets as pending.
class ClaimScope {
 public:
  explicit ClaimScope(std::shared_ptr<TransactionInput> input) : input_(std::move(input)) {}
  ClaimScope(const ClaimScope&) = delete;
  ClaimScope& operator=(const ClaimScope&) = delete;
  ~ClaimScope() {
    if (input_ != nullptr) input_->release();
  }

 private:
  const std::shared_ptr<TransactionInput> input_;
};

}  // namespace

ProducerCore::ProducerCore(Backend backend, ProducerOptions options)
    : session_(std::move(backend), std::move(options),
               [this] { return records_.count_recoveries(); }) {}

Status ProducerCore::init() {
  const auto on_assigned = [this] { return session_.options().two_phase ? take_over() : Status(); };
  ONCELOG_TRY_ASSIGN(const ProducerIdentity identity, session_.new_identity(on_assigned));
  session_.set_identity(identity);
  return {};
}

/// Reads the tokens from the record that assigned the identity. The control shard's driver only.
Status ProducerCore::take_over() {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn,
                     coordinator().find(session_.options().transactional_id));
  committed_ = txn->record.committed_token;
  transaction_.is_open = txn->record.is_in_doubt();
  if (transaction_.is_open) transaction_.prepared = txn->record.prepared_token;
  return {};
}

Status ProducerCore::flush() {
  ONCELOG_TRY(session_.check_not_reopening());
  ONCELOG_TRY(transaction_.failure);
  ONCELOG_TRY(records_.send_all());
  return records_.sync();
}

/// Sends the transaction's batches, and the records that their callbacks add.
Status ProducerCore::send_all_records() {
  ONCELOG_TRY(session_.check_not_reopening());
  if (!transaction_.is_open) return no_transaction_error();
  ONCELOG_TRY(transaction_.failure);
  if (input_ != nullptr) writes_.expect_offsets(input_->group());
  const ProducerIdentity before = identity();  // changes with each transaction
  while (!records_.empty()) {
    ONCELOG_TRY(records_.send_all());
    if (identity() != before)
      return make_error(ErrorCode::kInvalidTxnState, "a callback has ended the transaction");
  }
  return {};
}

/// Adds the consumer's positions to the transaction, but only once: when a commit is repeated, the
/// transaction may already be decided, and would reject them.
Status ProducerCore::write_input_positions() {
  if (input_ == nullptr || has_input_positions_) return {};
  ONCELOG_TRY(check_not_in_callback());
  ONCELOG_TRY_ASSIGN(const std::vector<GroupOffset> positions, input_->claim(writer_));
  if (!positions.empty()) ONCELOG_TRY(write_offsets(input_->group(), positions));
  has_input_positions_ = true;
  return {};
}

Status ProducerCore::begin() {
  ONCELOG_TRY(transaction_.check_can_begin(session_));
  transaction_.is_open = true;
  return {};
}

Status ProducerCore::begin_with(Consumer& consumer) {
  ONCELOG_TRY(transaction_.check_can_begin(session_));
  ONCELOG_TRY(session_.offsets().status());
  ONCELOG_TRY_ASSIGN(input_, consumer.join(store()));
  transaction_.is_open = true;
  return {};
}

Status ProducerCore::send_offsets(const std::string& group,
                                  const std::vector<GroupOffset>& offsets) {
  if (input_ != nullptr && input_->group() == group) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the consumer's positions would overwrite these offsets of group \"" + group +
                          "\"; use begin instead of begin_with");
  }
  std::vector<GroupOffset> marked = offsets;  // a fingerprint protects an offset from expiry
  for (GroupOffset& offset : marked) {
    if (offset.fingerprint.empty()) offset.fingerprint = encode_fingerprint({});
  }
  const Result<OffsetStore*> offset_store = session_.offsets();
  const CommitWatchers::Announcement announcement =
      offset_store.ok() ? commit_watchers(**offset_store).announce(group, marked, writer_)
                        : nullptr;
  Status written = write_offsets(group, marked);
  const Result<OffsetStore*> current = session_.offsets();  // a retry may have replaced it
  if (!transaction_.is_open || !current.ok()) return written;
  // After the write, because a consumer treats sent offsets that are not pending as aborted.
  sent_inputs_.add(commit_watchers(**current), group, marked);
  if (!written.ok()) sent_inputs_.end(false);
  return written;
}

Status ProducerCore::write_offsets(const std::string& group,
                                   const std::vector<GroupOffset>& offsets) {
  if (!transaction_.is_open) return no_transaction_error();
  ONCELOG_TRY(transaction_.check_can_send(session_));
  ONCELOG_TRY(session_.offsets().status());
  ONCELOG_TRY(check_not_in_callback());
  if (records_.has_submitted()) ONCELOG_TRY(send_all_records());
  // Committing the same offsets again is harmless.
  transaction_.failure =
      session_.with_retries([&] { return writes_.send_offsets(group, offsets); });
  return transaction_.failure;
}

/// Commits with one flush if it can, and returns whether it did. After an unknown outcome every
/// attempt asks the coordinator first, because a committed transaction can no longer be synced.
Result<bool> ProducerCore::commit_unsynced() {
  if (writes_.is_synced() || !(store().uses_journal() || transaction_.may_be_decided)) return false;
  ONCELOG_TRY(check_not_in_callback());
  const std::shared_ptr<UnsyncedCommit> unsynced = writes_.unsynced_commit();
  transaction_.may_be_decided = true;
  ONCELOG_TRY(session_.with_retries([&]() -> Status {
    unsynced->needs_sync = false;
    const Status ended = try_end(true, unsynced);
    return unsynced->needs_sync ? writes_.sync() : ended;
  }));
  return !unsynced->needs_sync;
}

/// An offset that is reported to a callback must be durable, and a prepared transaction needs a
/// record of its own before the decision.
bool ProducerCore::is_small_and_unsent() const {
  const bool is_unsent = transaction_.is_open && transaction_.failure.ok() &&
                         !writes_.has_begun() && !records_.has_submitted() && !has_input_positions_;
  return is_unsent && session_.sync_mode() == AppendSync::kDeferred &&
         !session_.options().two_phase && store().uses_journal() && !Shard::in_callback() &&
         session_.check_not_reopening().ok() &&
         records_.accumulator().open_bytes() <= SmallTransaction::kBytesMax &&
         !records_.accumulator().has_callbacks();
}

/// Returns whether the transaction is committed. This reports no error: the usual steps follow, and
/// report or retry whatever stopped it. The caller then delivers `batches`, because a retry can
/// replace the store whose logs and shard this function refers to.
bool ProducerCore::commit_in_one_message(std::vector<PendingBatch>& batches) {
  const Result<std::vector<GroupOffset>> positions =
      input_ == nullptr ? std::vector<GroupOffset>() : input_->claim(writer_);
  if (!positions.ok() || (positions->empty() && records_.accumulator().open().empty()))
    return false;
  Shard& control = store().shard();
  FirstBatches first(control, records_.accumulator().open().size() + (positions->empty() ? 0 : 1));
  SmallTransaction transaction(control, first, session_.producer());
  std::optional<OffsetsAppend> offsets;
  Result<OffsetsAppend::Batch> encoded = OffsetsAppend::Batch();
  if (!positions->empty()) {
    const Result<OffsetStore*> offset_store = session_.offsets();
    if (!offset_store.ok() || is_replicated(**offset_store)) return false;
    encoded = OffsetsAppend::encode(**offset_store, input_->group(), *positions,
                                    {.producer = identity()});
    if (!encoded.ok()) return false;
    offsets.emplace(encoded->log, input_->group(), *positions);
  }
  batches = records_.close_all();
  const auto add = [&](LogAppend append) {
    return append.log != nullptr && &append.log->shard() == &control &&
           first
               .add(append.log, std::move(append.bytes), {.origin = append.options.origin},
                    append.checks_timestamps)
               .ok();
  };
  const auto add_batch = [&](PendingBatch& batch) { return add(records_.prepare_append(batch)); };
  if (std::ranges::all_of(batches, add_batch) &&
      (!offsets ||
       add({offsets->log(), std::move(encoded->bytes), {.origin = AppendOrigin::kCoordinator}}))) {
    // It fails only inside a callback, and the transaction has then not begun.
    static_cast<void>(control.run_blocking(
        [&](Shard::Waiter& waiter) { coordinator().commit(transaction, waiter); }));
  }
  if (transaction.outcome() != SmallTransaction::Outcome::kCommitted) {
    continue_after(transaction, batches, offsets);
    return false;
  }
  session_.set_identity(transaction.next_identity());
  return true;
}

/// Brings the producer to the state that the usual steps would have left, and sets the outcome of
/// the accepted batches. Once the decision may be stored, nothing may be sent until the
/// coordinator has been asked, because the producer's epoch may have ended. A batch then counts as
/// stored even if its log has since failed, and `sync` sends it again if it was lost.
void ProducerCore::continue_after(const SmallTransaction& transaction,
                                  std::vector<PendingBatch>& batches,
                                  const std::optional<OffsetsAppend>& offsets) {
  const bool has_begun = transaction.outcome() != SmallTransaction::Outcome::kNotBegun;
  transaction_.may_be_decided = transaction.outcome() == SmallTransaction::Outcome::kInDoubt;
  const auto stored = [&](std::size_t i) -> std::optional<AppendResult> {
    if (has_begun && transaction.result(i).ok()) return *transaction.result(i);
    return transaction_.may_be_decided ? std::optional(AppendResult()) : std::nullopt;
  };
  if (has_begun) writes_.on_begun();
  if (input_ != nullptr) writes_.expect_offsets(input_->group());
  if (const std::optional<AppendResult> result = offsets ? stored(batches.size()) : std::nullopt) {
    writes_.on_offsets_stored(input_->group(), offsets->offsets(), offsets->log()->name(),
                              offsets->on_appended(*result));
    has_input_positions_ = true;
  }
  for (std::size_t i = 0; i < batches.size(); ++i) {
    const std::optional<AppendResult> result = stored(i);
    if (!result) continue;
    writes_.track(batches[i].partition);
    writes_.on_stored(batches[i], result->durable);
    batches[i].outcome = result->first_offset;
  }
}

Status ProducerCore::commit() {
  Status committed = try_commit();
  if (!committed.ok()) sent_inputs_.end(false);
  return committed;
}

Status ProducerCore::try_commit() {
  const ClaimScope scope(input_);
  if (is_small_and_unsent()) {
    std::vector<PendingBatch> batches;
    if (commit_in_one_message(batches)) {
      on_ended(true);
      return {};
    }
    records_.deliver(std::move(batches));
  }
  ONCELOG_TRY(send_all_records());
  ONCELOG_TRY(write_input_positions());
  ONCELOG_TRY_ASSIGN(const bool is_committed, commit_unsynced());
  if (!is_committed) {
    ONCELOG_TRY(records_.sync());
    ONCELOG_TRY(end(true));
  }
  on_ended(true);
  return {};
}

Status ProducerCore::abort() {
  ONCELOG_TRY(session_.check_not_reopening());
  if (!transaction_.is_open) return no_transaction_error();
  if (writes_.has_begun() || transaction_.prepared) ONCELOG_TRY(check_not_in_callback());
  if (input_ != nullptr) {
    input_->seal();  // no polls while the abort fails
  } else {
    sent_inputs_.add_earlier_consumers();
  }
  sent_inputs_.end(false);
  const Error aborted = make_error(ErrorCode::kInvalidTxnState, "the transaction is aborted");
  const std::vector<PendingBatch> discarded = records_.discard_batches(aborted);
  // If the abort fails, the transaction must not be committed without the discarded records. If
  // there were none, leave `failure` clear, so that a commit whose outcome is unknown can still be
  // repeated.
  if (!discarded.empty() && transaction_.failure.ok()) transaction_.failure = aborted;
  Status ended = end(false);
  transaction_.is_abort_in_doubt = !ended.ok();
  if (ended.ok()) on_ended(false);
  if (const std::exception_ptr thrown = run_callbacks(discarded)) std::rethrow_exception(thrown);
  return ended;
}

void ProducerCore::abandon() {
  session_.stop_reopening();
  records_.abandon();
  if (input_ != nullptr) std::exchange(input_, nullptr)->end(false);
  sent_inputs_.end(false);
  for (const std::shared_ptr<TableClaim>& table : tables_)
    table->on_producer_destroyed();
}

Result<PreparedToken> ProducerCore::prepare() {
  if (!session_.options().two_phase) return not_two_phase();
  if (!transaction_.is_open) return no_transaction_error();
  ONCELOG_TRY(check_not_in_callback());
  const ClaimScope scope(input_);
  ONCELOG_TRY(send_all_records());
  ONCELOG_TRY(write_input_positions());
  ONCELOG_TRY(records_.sync());
  const PreparedToken token = transaction_.prepared.value_or(identity());
  transaction_.prepared = token;
  const auto start = [this](const Done& done) { coordinator().prepare(session_.producer(), done); };
  ONCELOG_TRY(session_.with_retries([&] { return wait_for_status(store().shard(), start); }));
  return token;
}

Status ProducerCore::complete(const PreparedToken& token) {
  if (!session_.options().two_phase) return not_two_phase();
  if (transaction_.is_open) ONCELOG_TRY(transaction_.prepared == token ? commit() : abort());
  if (token == PreparedToken() || token == committed_) return {};
  return make_error(ErrorCode::kInvalidTxnState,
                    "prepared transaction " + token_text(token) + " of \"" +
                        session_.options().transactional_id +
                        "\" was aborted, or the database or the store is out of date; the last "
                        "committed token is " +
                        token_text(committed_));
}

Status ProducerCore::try_end(bool commit, const std::shared_ptr<UnsyncedCommit>& unsynced) {
  const auto start = [&](const auto& done) {
    coordinator().end(session_.producer(), {.commit = commit, .until_complete = true}, done,
                      unsynced);
  };
  const Result<TransactionEnd> result = wait_for<TransactionEnd>(store().shard(), start);
  const bool is_refused =
      !result.ok() && (is_refusal(result.error()) || (unsynced && unsynced->needs_sync));
  if (commit && !is_refused) transaction_.is_commit_in_doubt = true;
  ONCELOG_TRY_ASSIGN(const TransactionEnd ended, result);
  if (!ended.complete) {
    return make_error(ErrorCode::kConcurrentTransactions,
                      "the transaction is decided, but a marker cannot be written yet; retry");
  }
  session_.set_identity(ended.next);
  return {};
}

Status ProducerCore::end(bool commit) {
  // An empty transaction that is prepared needs an end too, so that the next one has another token.
  if (!writes_.has_begun() && !transaction_.prepared) return {};
  const auto attempt = [&] { return try_end(commit); };
  return session_.with_retries([&] {
    Status status = attempt();
    // A send to a closed log adds it to the transaction, which must remain abortable.
    // A prepared transaction may be completed before the application has opened its logs.
    if ((!commit || transaction_.prepared) && session_.retry_with_closed_logs(status, attempt).ok())
      status = {};
    return status;
  });
}

void ProducerCore::on_ended(bool commit) {
  if (commit && transaction_.prepared) committed_ = *transaction_.prepared;
  if (input_ != nullptr) std::exchange(input_, nullptr)->end(commit);
  sent_inputs_.end(commit);
  has_input_positions_ = false;
  records_.clear();
  writes_.clear();
  transaction_ = {};
  if (!tables_.empty()) TableClaim::end_transaction(tables_, commit);
}

}  // namespace oncelog
