// The calls of the producer.
//
// A commit can fail after the coordinator has stored its decision: a marker cannot be written yet,
// or the store fails before the result arrives. The producer cannot treat that as an abort, because
// the application would then send committed records again. Nor can it treat it as a commit. So the
// transaction stays open here, `failure_` stays clear, and the producer keeps its old epoch. Ending
// a transaction raises the epoch by one, which lets the coordinator recognise a repeated request.
//
// After a commit whose outcome is unknown (`is_commit_in_doubt_`):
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
// attempt relied on the journal's order instead of a sync (`may_be_decided_`), it asks the
// coordinator before it syncs or resends anything, because the logs reject the old epoch once they
// have their markers.
//
// Records and offsets are refused in this state. If the decision was stored, they would belong to
// an epoch that has ended. Their failure would set `failure_`, which `commit` would then return
// although the transaction has committed.
#include "txn/client/producer_core.h"

#include <algorithm>
#include <exception>
#include <iterator>
#include <utility>

#include "oncelog/consumer.h"

#include "txn/records/fingerprint.h"
#include "txn/records/internal_records.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

Error no_transaction() {
  return make_error(ErrorCode::kInvalidTxnState, "no transaction is open");
}

Error not_two_phase() {
  return make_error(ErrorCode::kInvalidArgument,
                    "prepare and complete require ProducerOptions::two_phase "
                    "(transaction.two.phase.commit.enable)");
}

Error awaits_completion() {
  return make_error(ErrorCode::kInvalidTxnState, "a transaction is prepared; complete it first");
}

/// Whether the coordinator has certainly not decided the transaction, or was never asked.
bool is_refusal(const Error& error) {
  return error.code == ErrorCode::kProducerFenced ||
         error.code == ErrorCode::kInvalidProducerEpoch ||
         error.code == ErrorCode::kInvalidTxnState || error.code == ErrorCode::kInvalidArgument;
}

std::string token_text(const PreparedToken& token) {
  if (token == PreparedToken()) return "none";
  return std::to_string(token.id) + ':' + std::to_string(token.epoch);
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
               [this] { return sender_.count_recoveries(); }) {}

Status ProducerCore::init() {
  ONCELOG_TRY_ASSIGN(const ProducerIdentity identity, new_identity());
  session_.set_identity(identity);
  return {};
}

Result<ProducerIdentity> ProducerCore::new_identity() {
  const ProducerOptions& options = session_.options();
  InitProducer request;
  request.timeout_ms = options.transaction_timeout_ms;
  if (session_.is_transactional()) request.transactional_id = options.transactional_id;
  ProducerIdentity identity;
  const auto attempt = [&]() -> Status {
    const auto start = [&](const auto& done) {
      const auto on_identity = [this, done](const Result<ProducerIdentity>& next) {
        if (next.ok()) session_.take_lease();
        const Status taken = next.ok() && session_.options().two_phase ? take_over() : Status();
        done(taken.ok() ? next : taken.error());
      };
      coordinator().init_producer(request, on_identity,
                                  {session_.sync_mode() == AppendSync::kDeferred, options.two_phase,
                                   options.keep_prepared, true});
    };
    ONCELOG_TRY_ASSIGN(identity, wait_for<ProducerIdentity>(store().shard(), start));
    return {};
  };
  ONCELOG_TRY(
      session_.with_retries([&] { return session_.retry_with_closed_logs(attempt(), attempt); }));
  return identity;
}

/// Reads the tokens from the record that assigned the identity. The control shard's driver only.
Status ProducerCore::take_over() {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn,
                     coordinator().find(session_.options().transactional_id));
  committed_ = txn->record.committed_token;
  in_transaction_ = txn->record.is_in_doubt();
  if (in_transaction_) prepared_ = txn->record.prepared_token;
  return {};
}

Status ProducerCore::check_transaction() const {
  ONCELOG_TRY(session_.check_not_reopening());
  if (prepared_) return awaits_completion();
  ONCELOG_TRY(failure_);
  if (is_commit_in_doubt_) {
    return make_error(ErrorCode::kInvalidTxnState,
                      "the last commit may have succeeded; call commit again before sending");
  }
  if (session_.is_transactional() == in_transaction_) return {};
  return no_transaction();
}

Result<ProducerCore::Partition*> ProducerCore::partition_of(const TopicPartition& name) {
  ONCELOG_TRY(check_transaction());
  if (!session_.is_transactional() && accumulator_.should_forget()) {
    // The sequences of a deleted log are not needed, because a new log of its name has none.
    const bool is_certain = !store().has_unavailable_directory();
    accumulator_.forget(
        [&](const TopicPartition& known) { return is_certain && !store().find(known).exists; });
  }
  Partition& partition = accumulator_.partition_of(name, identity());
  if (partition.identity.id == kNoProducerId) {
    if (sender_.has_submitted()) {
      ONCELOG_TRY(check_not_in_callback());
      deliver({});
      return partition_of(name);
    }
    ONCELOG_TRY_ASSIGN(partition.identity, new_identity());
  }
  return &partition;
}

/// Returns the partition, after sending its open batch if `record` does not fit into it.
Result<ProducerCore::Partition*> ProducerCore::make_room(const TopicPartition& name,
                                                         const RecordInput& record) {
  if (is_internal_topic(name.topic)) {
    const Status refused = check_not_internal(name.topic);
    if (in_transaction_ && check_transaction().ok()) failure_ = refused;
    return refused.error();
  }
  ONCELOG_TRY_ASSIGN(Partition* const partition, partition_of(name));
  if (accumulator_.has_room(*partition, record)) return partition;
  ONCELOG_TRY(check_not_in_callback());
  send_full(*partition);
  return partition_of(name);  // a failed batch or a callback may have changed it
}

Status ProducerCore::send(const TopicPartition& name, const RecordInput& record,
                          DeliveryCallback done) {
  const Result<Partition*> partition = make_room(name, record);
  if (!partition.ok()) {
    if (done) done(partition.error());
    return partition.error();
  }
  accumulator_.add(**partition, record, std::move(done), store().clock());
  Status sent = send_added(**partition);
  count_unsent();
  return sent;
}

Status ProducerCore::send_added(Partition& partition) {
  if (Shard::in_callback()) return {};  // the next call outside a callback sends the record
  ONCELOG_TRY(send_due(partition));
  if (writes_.retained_bytes() < kRetainedBytesMax) return failure_;
  ONCELOG_TRY(send_batches({}));
  failure_ = sync();
  return failure_;
}

void ProducerCore::count_unsent() {
  unsent_.set_count(accumulator_.record_count(), sender_.submitted_records());
}

Status ProducerCore::send_to(std::string_view topic, const RecordInput& record,
                             DeliveryCallback done) {
  const Result<std::int32_t> count = store().partition_count(topic);
  if (count.ok()) {
    const std::int32_t partition = partitioner_.choose(topic, *count, record, identity());
    return send({std::string(topic), partition}, record, std::move(done));
  }
  if (in_transaction_ && check_transaction().ok()) failure_ = count.status();
  if (done) done(count.error());
  return count.status();
}

/// `last` has just got a record.
Status ProducerCore::send_due(Partition& last) {
  if (session_.options().linger_ms > 0 && accumulator_.is_full(last)) send_full(last);
  const std::int64_t now_ns = store().clock().monotonic_ns();
  const std::vector<Partition*> due = accumulator_.due(now_ns);
  return due.empty() && !sender_.is_due(now_ns) ? take_error() : send_batches(due);
}

/// Waits only for a partition's first batch, which shows whether its log accepts the producer.
void ProducerCore::send_full(Partition& partition) {
  std::vector<PendingBatch> batches = accumulator_.close({&partition});
  PendingBatch& batch = batches.at(0);
  const bool must_wait =
      session_.options().linger_ms <= 0 || is_reporting_ || batch.base_sequence == 0;
  if (must_wait || !sender_.submit(batch)) deliver(std::move(batches));
}

Status ProducerCore::flush() {
  ONCELOG_TRY(session_.check_not_reopening());
  ONCELOG_TRY(failure_);
  ONCELOG_TRY(send_batches(accumulator_.open()));
  return sync();
}

/// Returns the first unreported error that failed a batch.
Status ProducerCore::take_error() {
  return session_.is_transactional() ? failure_ : std::exchange(send_error_, {});
}

/// Delivers the submitted batches, and the open ones of `partitions`.
Status ProducerCore::send_batches(const std::vector<Partition*>& partitions) {
  if (!partitions.empty() || sender_.has_submitted()) {
    ONCELOG_TRY(check_not_in_callback());
    deliver(accumulator_.close(partitions));
  }
  return take_error();
}

/// Blocks until these and the submitted batches are stored or have failed permanently, and then
/// runs the callbacks.
void ProducerCore::deliver(std::vector<PendingBatch> batches) {
  // The sequence of an open batch is valid only if the submitted ones succeed.
  if (sender_.has_submitted())
    std::ranges::move(accumulator_.close(accumulator_.open()), std::back_inserter(batches));
  const std::exception_ptr interrupted = sender_.deliver(batches);
  count_unsent();
  // Hold the unreported error outside `send_error_` while the callbacks run. Otherwise a producer
  // call from a callback would return it, instead of this call.
  Status unreported = std::exchange(send_error_, {});
  for (const PendingBatch& batch : batches) {
    if (!batch.outcome || batch.outcome->ok()) continue;
    Status& first = session_.is_transactional() ? failure_ : unreported;
    if (first.ok()) first = batch.outcome->status();
    if (!session_.is_transactional()) accumulator_.drop_identity(batch.partition);
  }
  const bool was_reporting = std::exchange(is_reporting_, true);
  const std::exception_ptr thrown = run_callbacks(batches);
  is_reporting_ = was_reporting;
  if (!unreported.ok()) send_error_ = std::move(unreported);
  if (interrupted || thrown) std::rethrow_exception(interrupted ? interrupted : thrown);
}

/// Sends the transaction's batches, and the records that their callbacks add.
Status ProducerCore::send_all_records() {
  ONCELOG_TRY(session_.check_not_reopening());
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(failure_);
  if (input_ != nullptr) writes_.expect_offsets(input_->group());
  const ProducerIdentity before = identity();  // changes with each transaction
  while (!accumulator_.open().empty() || sender_.has_submitted()) {
    ONCELOG_TRY(send_batches(accumulator_.open()));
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

Status ProducerCore::sync() {
  if (writes_.is_synced()) return {};
  return session_.with_retries([this] { return writes_.sync(); });
}

Status ProducerCore::check_can_begin() const {
  if (prepared_) return awaits_completion();
  if (!session_.is_transactional() || in_transaction_) {
    return make_error(ErrorCode::kInvalidTxnState, session_.is_transactional()
                                                       ? "a transaction is already open"
                                                       : "the producer has no transactional id");
  }
  return {};
}

Status ProducerCore::begin() {
  ONCELOG_TRY(check_can_begin());
  in_transaction_ = true;
  return {};
}

Status ProducerCore::begin_with(Consumer& consumer) {
  ONCELOG_TRY(check_can_begin());
  ONCELOG_TRY(session_.offsets().status());
  ONCELOG_TRY_ASSIGN(input_, consumer.join(store()));
  in_transaction_ = true;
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
  if (!in_transaction_ || !current.ok()) return written;
  // After the write, because a consumer treats sent offsets that are not pending as aborted.
  sent_inputs_.add(commit_watchers(**current), group, marked);
  if (!written.ok()) sent_inputs_.end(false);
  return written;
}

Status ProducerCore::write_offsets(const std::string& group,
                                   const std::vector<GroupOffset>& offsets) {
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(check_transaction());
  ONCELOG_TRY(session_.offsets().status());
  ONCELOG_TRY(check_not_in_callback());
  if (sender_.has_submitted()) ONCELOG_TRY(send_all_records());
  // Committing the same offsets again is harmless.
  failure_ = session_.with_retries([&] { return writes_.send_offsets(group, offsets); });
  return failure_;
}

/// Commits with one flush if it can, and returns whether it did. After an unknown outcome every
/// attempt asks the coordinator first, because a committed transaction can no longer be synced.
Result<bool> ProducerCore::commit_unsynced() {
  if (writes_.is_synced() || !(store().uses_journal() || may_be_decided_)) return false;
  ONCELOG_TRY(check_not_in_callback());
  const std::shared_ptr<UnsyncedCommit> unsynced = writes_.unsynced_commit();
  may_be_decided_ = true;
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
  const bool is_unsent = in_transaction_ && failure_.ok() && !writes_.has_begun() &&
                         !sender_.has_submitted() && !has_input_positions_;
  return is_unsent && session_.sync_mode() == AppendSync::kDeferred &&
         !session_.options().two_phase && store().uses_journal() && !Shard::in_callback() &&
         session_.check_not_reopening().ok() &&
         accumulator_.open_bytes() <= SmallTransaction::kBytesMax && !accumulator_.has_callbacks();
}

/// Returns whether the transaction is committed. This reports no error: the usual steps follow, and
/// report or retry whatever stopped it. The caller then delivers `batches`, because a retry can
/// replace the store whose logs and shard this function refers to.
bool ProducerCore::commit_in_one_message(std::vector<PendingBatch>& batches) {
  const Result<std::vector<GroupOffset>> positions =
      input_ == nullptr ? std::vector<GroupOffset>() : input_->claim(writer_);
  if (!positions.ok() || (positions->empty() && accumulator_.open().empty())) return false;
  Shard& control = store().shard();
  FirstBatches first(control, accumulator_.open().size() + (positions->empty() ? 0 : 1));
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
  batches = accumulator_.close(accumulator_.open());
  const auto add = [&](LogAppend append) {
    return append.log != nullptr && &append.log->shard() == &control &&
           first
               .add(append.log, std::move(append.bytes), {.origin = append.options.origin},
                    append.checks_timestamps)
               .ok();
  };
  const auto add_batch = [&](PendingBatch& batch) { return add(sender_.prepare_append(batch)); };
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
  may_be_decided_ = transaction.outcome() == SmallTransaction::Outcome::kInDoubt;
  const auto stored = [&](std::size_t i) -> std::optional<AppendResult> {
    if (has_begun && transaction.result(i).ok()) return *transaction.result(i);
    return may_be_decided_ ? std::optional(AppendResult()) : std::nullopt;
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
    deliver(std::move(batches));
  }
  ONCELOG_TRY(send_all_records());
  ONCELOG_TRY(write_input_positions());
  ONCELOG_TRY_ASSIGN(const bool is_committed, commit_unsynced());
  if (!is_committed) {
    ONCELOG_TRY(sync());
    ONCELOG_TRY(end(true));
  }
  on_ended(true);
  return {};
}

Status ProducerCore::abort() {
  ONCELOG_TRY(session_.check_not_reopening());
  if (!in_transaction_) return no_transaction();
  if (writes_.has_begun() || prepared_) ONCELOG_TRY(check_not_in_callback());
  if (input_ != nullptr) {
    input_->seal();  // no polls while the abort fails
  } else {
    sent_inputs_.add_earlier_consumers();
  }
  sent_inputs_.end(false);
  const Error aborted = make_error(ErrorCode::kInvalidTxnState, "the transaction is aborted");
  const std::vector<PendingBatch> discarded = discard_batches(aborted);
  count_unsent();
  // If the abort fails, the transaction must not be committed without the discarded records. If
  // there were none, leave `failure_` clear, so that a commit whose outcome is unknown can still be
  // repeated.
  if (!discarded.empty() && failure_.ok()) failure_ = aborted;
  Status ended = end(false);
  is_abort_in_doubt_ = !ended.ok();
  if (ended.ok()) on_ended(false);
  if (const std::exception_ptr thrown = run_callbacks(discarded)) std::rethrow_exception(thrown);
  return ended;
}

/// Returns the submitted and the open batches. Those that are not stored fail with `why`.
std::vector<PendingBatch> ProducerCore::discard_batches(const Error& why) {
  std::vector<PendingBatch> batches = sender_.take_submitted();
  std::ranges::move(accumulator_.close(accumulator_.open()), std::back_inserter(batches));
  for (PendingBatch& batch : batches) {
    if (!batch.outcome) batch.outcome = Error(why).at(to_string(batch.partition));
  }
  return batches;
}

void ProducerCore::abandon() {
  session_.stop_reopening();
  while (!accumulator_.open().empty() || sender_.has_submitted()) {
    // This also keeps a callback from committing the transaction without the discarded records.
    failure_ =
        make_error(ErrorCode::kNotOpen, "the producer was destroyed before it sent the record");
    std::vector<PendingBatch> batches;
    // A transaction can no longer commit, so its batches need not be sent.
    if (!session_.is_transactional() && !Shard::in_callback()) {
      batches = accumulator_.close(accumulator_.open());
      static_cast<void>(sender_.deliver(batches));
    }
    std::ranges::move(discard_batches(failure_.error()), std::back_inserter(batches));
    unsent_.on_destroyed(batches);
    static_cast<void>(run_callbacks(batches));
  }
  if (input_ != nullptr) std::exchange(input_, nullptr)->end(false);
  sent_inputs_.end(false);
  for (const std::shared_ptr<TableClaim>& table : tables_)
    table->on_producer_destroyed();
}

Result<PreparedToken> ProducerCore::prepare() {
  if (!session_.options().two_phase) return not_two_phase();
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(check_not_in_callback());
  const ClaimScope scope(input_);
  ONCELOG_TRY(send_all_records());
  ONCELOG_TRY(write_input_positions());
  ONCELOG_TRY(sync());
  const PreparedToken token = prepared_.value_or(identity());
  prepared_ = token;
  const auto start = [this](const Done& done) { coordinator().prepare(session_.producer(), done); };
  ONCELOG_TRY(session_.with_retries([&] { return wait_for_status(store().shard(), start); }));
  return token;
}

Status ProducerCore::complete(const PreparedToken& token) {
  if (!session_.options().two_phase) return not_two_phase();
  if (in_transaction_) ONCELOG_TRY(prepared_ == token ? commit() : abort());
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
  if (commit && !is_refused) is_commit_in_doubt_ = true;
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
  if (!writes_.has_begun() && !prepared_) return {};
  const auto attempt = [&] { return try_end(commit); };
  return session_.with_retries([&] {
    Status status = attempt();
    // A send to a closed log adds it to the transaction, which must remain abortable.
    // A prepared transaction may be completed before the application has opened its logs.
    if ((!commit || prepared_) && session_.retry_with_closed_logs(status, attempt).ok())
      status = {};
    return status;
  });
}

void ProducerCore::on_ended(bool commit) {
  if (commit && prepared_) committed_ = *prepared_;
  prepared_.reset();
  if (input_ != nullptr) std::exchange(input_, nullptr)->end(commit);
  sent_inputs_.end(commit);
  has_input_positions_ = false;
  accumulator_.clear();
  count_unsent();
  writes_.clear();
  may_be_decided_ = is_commit_in_doubt_ = is_abort_in_doubt_ = false;
  in_transaction_ = false;
  failure_ = {};
  if (!tables_.empty()) TableClaim::end_transaction(tables_, commit);
}

Status ProducerCore::check_can_open_table() const {
  ONCELOG_TRY(session_.check_not_reopening());
  if (!session_.is_transactional())
    return make_error(ErrorCode::kInvalidArgument, "a table's producer needs a transactional id");
  if (!in_transaction_) return {};
  const std::string owner = '"' + session_.options().transactional_id + '"';
  return make_error(ErrorCode::kInvalidTxnState,
                    prepared_ ? owner + " has the prepared transaction " + token_text(*prepared_) +
                                    "; call complete before opening a table"
                              : owner +
                                    " has an open transaction; commit or abort it before opening a "
                                    "table, or open a new producer if it was fenced");
}

Status ProducerCore::check_outcome_known() const {
  if (!may_be_decided_ && !is_commit_in_doubt_ && !is_abort_in_doubt_) return failure_;
  return make_error(ErrorCode::kInvalidTxnState,
                    "the transaction's outcome is unknown; repeat its commit or abort, or open the "
                    "producer and the table again");
}

}  // namespace oncelog
