// Batching, retries and transactions of the producer.
#include "txn/client/producer_core.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "storage/base/assert.h"
#include "storage/format/sequence.h"
#include "txn/engine/log/append_together.h"
#include "txn/engine/shard/shard_calls.h"

namespace oncelog {
namespace {

constexpr std::int64_t kNsPerMs = 1'000'000;
constexpr std::int64_t kLingerMsMax = INT64_MAX / kNsPerMs;  // longer than any program runs
/// Upper bounds on the encoding overhead of a record and of a record header.
constexpr std::size_t kRecordOverheadBytes = 32;
constexpr std::size_t kHeaderOverheadBytes = 10;
/// Bounds the memory for unsynced batches, over all partitions.
constexpr std::size_t kRetainedBytesMax = 4 << 20;

/// Errors that clear without intervention.
constexpr std::array kTransientErrors{
    ErrorCode::kBusy, ErrorCode::kDiskFull, ErrorCode::kConcurrentTransactions,
    ErrorCode::kCoordinatorLoading, ErrorCode::kCoordinatorNotAvailable};
/// Errors that last until the store or the log is reopened.
constexpr std::array kReopenErrors{ErrorCode::kNotOpen, ErrorCode::kIo, ErrorCode::kNotCoordinator};

template <std::size_t N>
bool is_one_of(const std::array<ErrorCode, N>& codes, const Error& error) {
  return std::find(codes.begin(), codes.end(), error.code) != codes.end();
}

std::size_t bytes_of(const RecordInput& record) {
  const auto size = [](const auto& text) { return text ? text->size() : 0; };
  std::size_t bytes = kRecordOverheadBytes + size(record.key) + size(record.value);
  for (const RecordHeaderInput& header : record.headers)
    bytes += kHeaderOverheadBytes + header.key.size() + size(header.value);
  return bytes;
}

Error no_offset_store() {
  return make_error(ErrorCode::kInvalidArgument, "send_offsets requires Backend::offsets");
}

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

std::string token_text(const PreparedToken& token) {
  if (token == PreparedToken()) return "none";
  return std::to_string(token.id) + ':' + std::to_string(token.epoch);
}

/// The sequence that the log expects next. The shard's driver only.
Result<Sequence> expected_sequence(const LogCore& log, const ProducerIdentity& producer) {
  const KnownProducer* const known = log.producers().producers().find(producer.id);
  if (known != nullptr && known->epoch > producer.epoch) {
    return make_error(ErrorCode::kProducerFenced,
                      "producer " + std::to_string(producer.id) + ": the transaction of epoch " +
                          std::to_string(producer.epoch) + " was aborted")
        .at(log.directory());
  }
  if (known == nullptr || known->epoch < producer.epoch || !known->has_batches()) return 0;
  return increment_sequence(known->last_sequence(), 1);
}

/// Makes the producer's batches below `next_sequence` durable. A flush alone does not show that,
/// because the log may have been reopened or truncated. The shard's driver only.
void sync_batches(const std::shared_ptr<LogCore>& log, const ProducerIdentity& producer,
                  Sequence next_sequence, const Done& done) {
  log->make_durable([log, producer, next_sequence, done](const Status& flushed) {
    if (!flushed.ok()) return done(flushed);
    const Result<Sequence> expected = expected_sequence(*log, producer);
    if (!expected.ok() || *expected == next_sequence) return done(expected.status());
    done(make_error(ErrorCode::kOutOfOrderSequence,
                    "the log lost records of the transaction: it expects sequence " +
                        std::to_string(*expected) + " instead of " + std::to_string(next_sequence))
             .at(log->directory()));
  });
}

}  // namespace

ProducerCore::ProducerCore(Backend backend, ProducerOptions options)
    : backend_(std::move(backend)), options_(std::move(options)) {}

Status ProducerCore::init() {
  ONCELOG_TRY_ASSIGN(identity_, new_identity());
  return {};
}

Result<ProducerIdentity> ProducerCore::new_identity() {
  InitProducer request;
  request.timeout_ms = options_.transaction_timeout_ms;
  if (is_transactional()) request.transactional_id = options_.transactional_id;
  ProducerIdentity identity;
  const auto attempt = [&]() -> Status {
    const auto start = [&](const auto& done) {
      const auto on_identity = [this, done](const Result<ProducerIdentity>& next) {
        const Status taken = next.ok() && options_.two_phase ? take_over() : Status();
        done(taken.ok() ? next : taken.error());
      };
      coordinator().init_producer(
          request, on_identity,
          {sync_mode() == AppendSync::kDeferred, options_.two_phase, options_.keep_prepared});
    };
    ONCELOG_TRY_ASSIGN(identity, wait_for<ProducerIdentity>(store().shard(), start));
    return {};
  };
  ONCELOG_TRY(with_retries([&] { return retry_with_closed_logs(attempt(), attempt); }));
  return identity;
}

/// Reads the tokens from the record that assigned the identity. The control shard's driver only.
Status ProducerCore::take_over() {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn, coordinator().find(options_.transactional_id));
  committed_ = txn->record.committed_token;
  in_transaction_ = needs_end_ = txn->record.is_in_doubt();
  if (in_transaction_) prepared_ = txn->record.prepared_token;
  return {};
}

/// If `failed` is due to markers for logs that are not open, repeats `attempt` while they are.
Status ProducerCore::retry_with_closed_logs(Status failed, const std::function<Status()>& attempt) {
  if (failed.ok() || failed.error().code != ErrorCode::kConcurrentTransactions) return failed;
  const auto list = [&] { return coordinator().closed_partitions(options_.transactional_id); };
  ONCELOG_TRY_ASSIGN(const std::vector<TopicPartition> closed,
                     run_and_wait<std::vector<TopicPartition>>(store().shard(), list));
  return closed.empty() ? std::move(failed) : store().with_borrowed_logs(closed, attempt);
}

std::uint64_t ProducerCore::count_recoveries() const {
  std::uint64_t count = 0;
  const auto add = [&](const Partition& partition) {
    std::shared_ptr<LogCore> log = partition.written_to.lock();
    if (log == nullptr) log = store().find(partition.name).open;
    if (log != nullptr) count += log->recoveries();
  };
  if (is_transactional()) {
    for (const auto& [name, partition] : partitions_)
      add(partition);
  } else {
    for (const Partition* const partition : sending_)
      add(*partition);
  }
  return count;
}

bool ProducerCore::may_retry(const Error& error) const {
  // A log dropped its unsynced batches and verification state. The next attempt restores both.
  if (count_recoveries() != recoveries_before_attempt_) return true;
  return is_one_of(kTransientErrors, error) || (options_.reopen && is_one_of(kReopenErrors, error));
}

void ProducerCore::pause() const {
  store().clock().sleep_ns(std::min(options_.retry_ms, kLingerMsMax) * kNsPerMs);
}

Status ProducerCore::with_retries(const std::function<Status()>& attempt) {
  // Pauses are counted, not measured: a clock may jump.
  for (std::int64_t paused_ms = 0;; paused_ms += options_.retry_ms) {
    recoveries_before_attempt_ = count_recoveries();
    Status status = attempt();
    if (status.ok() || !may_retry(status.error())) return status;
    if (paused_ms >= options_.delivery_timeout_ms) return status;
    pause();
    if (!options_.reopen) continue;
    Result<Backend> reopened = options_.reopen(status.error());
    if (!reopened.ok()) continue;
    if (reopened->store == nullptr || reopened->coordinator == nullptr) {
      return make_error(ErrorCode::kInvalidArgument, "reopen returned a null store or coordinator");
    }
    backend_ = std::move(reopened).value();
    // A reopened log may have lost the verification state of a transaction that has no data in it.
    for (auto& [name, partition] : partitions_)
      partition.in_transaction = false;
  }
}

/// Runs whenever the number of partitions has doubled, so its cost per partition is constant. The
/// sequences of a deleted log are not needed, because a new log of its name has none.
void ProducerCore::forget_deleted() {
  constexpr std::size_t kPartitionsMin = 16;
  if (!store().has_unavailable_directory()) {
    std::erase_if(partitions_, [this](const auto& entry) {
      return entry.second.callbacks.empty() && !store().find(entry.first).exists;
    });
  }
  forget_at_ = std::max(kPartitionsMin, 2 * partitions_.size());
}

Result<ProducerCore::Partition*> ProducerCore::partition_of(const TopicPartition& name) {
  if (!is_transactional() && sending_.empty() && partitions_.size() >= forget_at_) forget_deleted();
  const auto [found, is_new] = partitions_.try_emplace(name);
  Partition& partition = found->second;
  if (is_new) {
    partition.name = name;
    partition.identity = identity_;
  }
  if (partition.identity.id == kNoProducerId) {
    ONCELOG_TRY_ASSIGN(partition.identity, new_identity());
    partition.next_sequence = 0;
  }
  return &partition;
}

Status ProducerCore::check_transaction() const {
  if (prepared_) return awaits_completion();
  ONCELOG_TRY(failure_);
  if (is_transactional() == in_transaction_) return {};
  return no_transaction();
}

Status ProducerCore::send(const TopicPartition& name, const RecordInput& record, Callback done) {
  const Result<Partition*> partition = make_room(name, record);
  if (!partition.ok()) {
    if (done) done(partition.error());
    return partition.error();
  }
  add_record(**partition, record, std::move(done));
  if (Shard::in_callback()) return {};  // the next call outside a callback sends it
  ONCELOG_TRY(send_due(false));
  if (retained_bytes_ >= kRetainedBytesMax) failure_ = sync();
  return failure_;
}

/// Returns the partition, after sending its open batch if `record` does not fit into it.
Result<ProducerCore::Partition*> ProducerCore::make_room(const TopicPartition& name,
                                                         const RecordInput& record) {
  ONCELOG_TRY(check_transaction());
  ONCELOG_TRY_ASSIGN(Partition* const partition, partition_of(name));
  if (!partition->open_batch ||
      partition->open_batch->size_bytes() + bytes_of(record) <= options_.batch_bytes) {
    return partition;
  }
  ONCELOG_TRY(check_not_in_callback());
  deliver({partition});
  ONCELOG_TRY(failure_);
  return partition_of(name);  // a failed batch resets the partition's identity
}

void ProducerCore::add_record(Partition& partition, const RecordInput& record, Callback done) {
  if (!partition.open_batch) {
    partition.open_batch.emplace(RecordBatchOptions{.producer = partition.identity,
                                                    .base_sequence = partition.next_sequence,
                                                    .transactional = is_transactional(),
                                                    .codec = options_.codec});
    partition.batch_started_ns = now_ns();
    batching_.push_back(&partition);
  }
  RecordInput stamped = record;
  if (stamped.timestamp_ms == kNoTimestamp) stamped.timestamp_ms = store().clock().wall_ms();
  partition.open_batch->add(stamped);
  partition.callbacks.push_back(std::move(done));
  if (partition.open_batch->size_bytes() >= options_.batch_bytes) has_full_batch_ = true;
}

Status ProducerCore::flush() {
  ONCELOG_TRY(failure_);
  ONCELOG_TRY(send_due(true));
  return sync();
}

/// Sends the batches that are full or have lingered long enough, or all of them. Returns the first
/// unreported error that failed a batch.
Status ProducerCore::send_due(bool all) {
  std::vector<Partition*> due;
  const std::int64_t linger_ms = std::clamp<std::int64_t>(options_.linger_ms, 0, kLingerMsMax);
  const std::int64_t lingered_ns = now_ns() - linger_ms * kNsPerMs;
  for (Partition* const partition : batching_) {
    const bool has_lingered = all || partition->batch_started_ns <= lingered_ns;
    if (!has_lingered && !has_full_batch_) break;  // the others are younger
    if (has_lingered || partition->open_batch->size_bytes() >= options_.batch_bytes)
      due.push_back(partition);
  }
  if (!due.empty()) ONCELOG_TRY(check_not_in_callback());
  has_full_batch_ = false;
  if (!due.empty()) deliver(due);
  return std::exchange(send_error_, {});
}

/// Blocks until each batch is stored or has failed permanently.
void ProducerCore::deliver(const std::vector<Partition*>& due) {
  std::vector<PendingBatch> left;
  left.reserve(due.size());
  for (Partition* const partition : due) {
    ONCELOG_ASSERT(partition->open_batch.has_value());
    left.push_back({partition, std::move(*partition->open_batch).finish()});
    partition->open_batch.reset();
  }
  std::erase_if(batching_, [](const Partition* partition) { return !partition->open_batch; });
  const std::vector<Partition*> outer = std::exchange(sending_, due);  // a callback may send
  const Status status = with_retries([&] { return try_to_send(left); });
  ONCELOG_ASSERT(left.empty() || !status.ok());
  for (const PendingBatch& pending : left)
    fail_batch(*pending.partition, status.error());
  sending_ = outer;
  rethrow();
}

/// Makes one attempt to send `left`. The batches to retry stay in it, and their error is returned.
Status ProducerCore::try_to_send(std::vector<PendingBatch>& left) {
  if (is_transactional()) ONCELOG_TRY(join_transaction(left));
  std::vector<LogAppend> appends;
  appends.reserve(left.size());
  for (PendingBatch& pending : left) {
    const std::shared_ptr<LogCore> log = store().find(pending.partition->name).open;
    pending.log = log;
    pending.recoveries = log == nullptr ? 0 : log->recoveries();
    // An offset that is reported to a callback must not change when lost batches are resent.
    const bool reported = std::ranges::any_of(pending.partition->callbacks,
                                              [](const Callback& done) { return done != nullptr; });
    // Copied, because the log modifies the buffer and may still write it after reporting a failure.
    appends.push_back({log,
                       Buffer::copy_of(pending.batch.bytes()),
                       {.guard = pending.guard},
                       sync_mode() == AppendSync::kDeferred && !reported});
  }
  const std::vector<Result<AppendResult>> results = append_together(std::move(appends));
  Status retriable;
  std::vector<PendingBatch> tried = std::exchange(left, {});
  ONCELOG_ASSERT(results.size() == tried.size());
  for (std::size_t i = 0; i < tried.size(); ++i) {
    if (results[i].ok()) {
      on_stored(tried[i], *results[i]);
    } else if (may_retry(results[i].error())) {
      retriable = results[i].status();
      left.push_back(std::move(tried[i]));
    } else {
      fail_batch(*tried[i].partition, results[i].error());
    }
  }
  return retriable;
}

/// Adds the partitions to the transaction before their batches are written.
Status ProducerCore::join_transaction(std::vector<PendingBatch>& batches) {
  std::vector<TopicPartition> joining;
  for (const PendingBatch& pending : batches) {
    Partition& partition = *pending.partition;
    if (!partition.is_kept_by(store().find(partition.name).open)) partition.in_transaction = false;
    if (!partition.in_transaction) joining.push_back(partition.name);
  }
  if (joining.empty()) return {};
  needs_end_ = true;  // even a failed request may have taken effect
  ONCELOG_TRY(wait_for_status(store().shard(), [&](const Done& done) {
    coordinator().add_partitions(transactional_producer(), joining, done, sync_mode());
  }));
  // An abort from here on raises the epoch in these logs, so it cannot leave a batch undecided.
  for (PendingBatch& pending : batches) {
    const Partition& partition = *pending.partition;
    const std::shared_ptr<LogCore> log = store().find(partition.name).open;
    if (partition.in_transaction || log == nullptr) continue;  // the append reports a closed log
    ONCELOG_TRY(resend_lost(partition));
    ONCELOG_TRY_ASSIGN(pending.guard, guard_for(*log, partition.next_sequence));
  }
  return {};
}

Result<VerificationToken> ProducerCore::guard_for(LogCore& log, Sequence sequence) const {
  constexpr int kVerificationVersion = 2;  // Kafka's transaction version
  return run_and_wait<VerificationToken>(log.route(), [&] {
    return log.start_verification(identity_.id, identity_.epoch, sequence, kVerificationVersion);
  });
}

/// Appends the unsynced batches that the log lost when it was reopened or reloaded.
Status ProducerCore::resend_lost(const Partition& partition) {
  const std::shared_ptr<LogCore> log = store().find(partition.name).open;
  if (partition.unsynced.empty() || log == nullptr || partition.is_kept_by(log)) return {};
  ONCELOG_TRY_ASSIGN(const Sequence expected, run_and_wait<Sequence>(log->route(), [&] {
                       return expected_sequence(*log, identity_);
                     }));
  ONCELOG_TRY(wait_for_status(store().shard(), [&](const Done& done) {
    coordinator().add_partitions(transactional_producer(), {partition.name}, done, sync_mode());
  }));
  for (const UnsyncedBatches::Batch& batch : partition.unsynced.from(expected)) {
    ONCELOG_TRY_ASSIGN(const VerificationToken guard, guard_for(*log, batch.base_sequence));
    std::vector<LogAppend> append;
    append.push_back({log, Buffer::copy_of(batch.bytes.bytes()), {.guard = guard}, true});
    for (const Result<AppendResult>& result : append_together(std::move(append)))
      ONCELOG_TRY(result.status());
  }
  return {};
}

/// Makes the transaction's batches and its list of partitions durable.
Status ProducerCore::sync() {
  if (unsynced_logs_.empty()) return {};
  return with_retries([&] { return try_to_sync(); });
}

Status ProducerCore::try_to_sync() {
  for (const auto& [name, partition] : partitions_)
    ONCELOG_TRY(resend_lost(partition));
  ONCELOG_TRY(sync_offsets());
  ONCELOG_TRY(wait_for_status(store().shard(), [this](const Done& done) { start_syncs(done); }));
  unsynced_logs_.clear();
  for (auto& [name, partition] : partitions_)
    partition.unsynced = {};
  retained_bytes_ = 0;
  return {};
}

/// Sends the offsets again if their log was reloaded or reopened, which may have lost them.
Status ProducerCore::sync_offsets() {
  for (const UnsyncedOffsets& unsynced : unsynced_offsets_) {
    const std::shared_ptr<LogCore> log = store().find(unsynced.log).open;
    const auto make_durable = [&log](const Done& done) { log->make_durable(done); };
    if (log != nullptr && unsynced.commit.is_in(*log)) {
      ONCELOG_TRY(wait_for_status(log->route(), make_durable));
      if (unsynced.commit.is_in(*log)) continue;
    }
    ONCELOG_TRY(try_to_send_offsets(unsynced.group, unsynced.offsets, AppendSync::kNow));
  }
  unsynced_offsets_.clear();
  return {};
}

/// Starts all syncs at once, so that they run concurrently.
void ProducerCore::start_syncs(const Done& done) {
  struct Progress {
    std::size_t left = 1;  // the coordinator
    Status status;
  };
  const auto progress = std::make_shared<Progress>();
  const Done finish_one = [&shard = store().shard(), progress, done](const Status& status) {
    shard.dispatch([progress, done, status] {
      if (progress->status.ok()) progress->status = status;
      if (--progress->left == 0) done(progress->status);
    });
  };
  std::vector<TopicPartition> names;
  for (const TopicPartition& name : unsynced_logs_) {
    const StoreCore::Presence log = store().find(name);
    if (coordinator().is_deleted(name)) continue;  // it gets no marker either
    names.push_back(name);
    const auto found = partitions_.find(name);
    if (found == partitions_.end() || found->second.unsynced.empty()) continue;
    ++progress->left;
    if (log.open == nullptr) {
      finish_one(make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name)));
    } else {
      log.open->route().dispatch(std::bind_front(sync_batches, log.open, identity_,
                                                 found->second.next_sequence, finish_one));
    }
  }
  coordinator().add_partitions(transactional_producer(), names, finish_one);
}

void ProducerCore::on_stored(PendingBatch& pending, const AppendResult& result) {
  Partition& partition = *pending.partition;
  partition.in_transaction = is_transactional();
  // A weak pointer keeps the memory of a deleted log, and only a transaction needs it.
  if (is_transactional()) partition.written_to = pending.log;
  partition.recoveries = pending.recoveries;
  if (is_transactional()) unsynced_logs_.insert(partition.name);
  if (is_transactional() && !result.durable) {
    retained_bytes_ += pending.batch.size();
    partition.unsynced.add({partition.next_sequence, std::move(pending.batch)});
  } else {
    retained_bytes_ -= partition.unsynced.size_bytes();
    partition.unsynced = {};
  }
  const std::vector<Callback> callbacks = std::exchange(partition.callbacks, {});
  partition.next_sequence =
      increment_sequence(partition.next_sequence, static_cast<std::int32_t>(callbacks.size()));
  for (std::size_t i = 0; i < callbacks.size(); ++i) {
    if (callbacks[i]) report(callbacks[i], result.first_offset + static_cast<Offset>(i));
  }
}

/// Holds the first exception back until the other callbacks have run and the state is consistent.
void ProducerCore::report(const Callback& callback, Result<Offset> outcome) {
  try {
    callback(std::move(outcome));
  } catch (...) {
    if (!thrown_) thrown_ = std::current_exception();
  }
}

void ProducerCore::rethrow() {
  if (thrown_) std::rethrow_exception(std::exchange(thrown_, nullptr));
}

void ProducerCore::fail_batch(Partition& partition, const Error& why) {
  if (send_error_.ok()) send_error_ = why;
  if (!is_transactional()) {
    partition.identity = {};
  } else if (failure_.ok()) {
    failure_ = why;
  }
  for (const Callback& callback : std::exchange(partition.callbacks, {})) {
    if (callback) report(callback, why);
  }
}

Status ProducerCore::begin() {
  if (prepared_) return awaits_completion();
  if (!is_transactional() || in_transaction_) {
    return make_error(ErrorCode::kInvalidTxnState, is_transactional()
                                                       ? "a transaction is already open"
                                                       : "the producer has no transactional id");
  }
  in_transaction_ = true;
  return {};
}

Status ProducerCore::send_offsets(const std::string& group,
                                  const std::vector<GroupOffset>& offsets) {
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(check_transaction());
  if (backend_.offsets == nullptr) return no_offset_store();
  ONCELOG_TRY(check_not_in_callback());
  // Earlier offsets that are not durable would be resent after these, and overwrite them.
  const bool defers = !unsynced_offsets_.empty() ||
                      (sync_mode() == AppendSync::kDeferred && store().uses_journal());
  // Committing the same offsets again is harmless.
  Status sent = with_retries([&] {
    return try_to_send_offsets(group, offsets, defers ? AppendSync::kDeferred : AppendSync::kNow);
  });
  if (!sent.ok()) failure_ = sent;
  return sent;
}

Status ProducerCore::try_to_send_offsets(const std::string& group,
                                         const std::vector<GroupOffset>& offsets, AppendSync sync) {
  if (backend_.offsets == nullptr) return no_offset_store();  // `reopen` replaced the backend
  ONCELOG_TRY_ASSIGN(const VerificationToken guard,
                     backend_.offsets->start_verification(group, identity_));
  needs_end_ = true;
  const auto add = [&](const auto& done) {
    coordinator().add_offsets(transactional_producer(), group, done, sync_mode());
  };
  ONCELOG_TRY_ASSIGN(const TopicPartition log, wait_for<TopicPartition>(store().shard(), add));
  unsynced_logs_.insert(log);
  const OffsetCommit how{.producer = identity_, .guard = guard};
  if (sync == AppendSync::kNow) return backend_.offsets->commit(group, offsets, how);
  ONCELOG_TRY_ASSIGN(const DeferredCommit commit,
                     commit_deferred(*backend_.offsets, group, offsets, how));
  if (!commit.is_durable || !unsynced_offsets_.empty())
    unsynced_offsets_.push_back({group, offsets, log, commit});
  return {};
}

/// Whether the log has kept all that the transaction wrote to it. Runs on the log's shard.
bool ProducerCore::has_batches(const LogCore& log) const {
  for (const UnsyncedOffsets& unsynced : unsynced_offsets_) {
    if (unsynced.log == log.name() && !unsynced.commit.is_in(log)) return false;
  }
  const auto found = partitions_.find(log.name());
  if (found == partitions_.end() || found->second.unsynced.empty()) return true;
  const Result<Sequence> expected = expected_sequence(log, identity_);
  return expected.ok() && *expected == found->second.next_sequence;
}

/// Commits with one flush if it can, and returns whether it did. After an unknown outcome every
/// attempt asks the coordinator first, because a committed transaction can no longer be synced.
Result<bool> ProducerCore::commit_unsynced() {
  if (unsynced_logs_.empty() || !(store().uses_journal() || may_be_decided_)) return false;
  ONCELOG_TRY(check_not_in_callback());
  const auto unsynced = std::make_shared<UnsyncedCommit>();
  unsynced->partitions = std::vector(unsynced_logs_.begin(), unsynced_logs_.end());
  unsynced->has_batches = [this](const LogCore& log) { return has_batches(log); };
  may_be_decided_ = true;
  ONCELOG_TRY(with_retries([&]() -> Status {
    unsynced->needs_sync = false;
    const Status ended = try_end(true, unsynced);
    return unsynced->needs_sync ? try_to_sync() : ended;
  }));
  return !unsynced->needs_sync;
}

Status ProducerCore::commit() {
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(failure_);
  ONCELOG_TRY(send_due(true));
  ONCELOG_TRY_ASSIGN(const bool is_committed, commit_unsynced());
  if (is_committed) {
    needs_end_ = false;
  } else {
    ONCELOG_TRY(sync());
  }
  return end(true);
}

Status ProducerCore::abort() {
  if (!in_transaction_) return no_transaction();
  if (needs_end_) ONCELOG_TRY(check_not_in_callback());
  const Error aborted = make_error(ErrorCode::kInvalidTxnState, "the transaction is aborted");
  // With nothing discarded, a commit whose outcome is unknown can still be repeated.
  for (Partition* const partition : std::exchange(batching_, {})) {
    partition->open_batch.reset();
    fail_batch(*partition, aborted);
  }
  Status ended = end(false);
  rethrow();
  return ended;
}

Result<PreparedToken> ProducerCore::prepare() {
  if (!options_.two_phase) return not_two_phase();
  if (!in_transaction_) return no_transaction();
  ONCELOG_TRY(check_not_in_callback());
  ONCELOG_TRY(flush());
  const PreparedToken token = prepared_.value_or(identity_);
  prepared_ = token;
  needs_end_ = true;  // also for an empty transaction, so that the next one has another token
  const auto start = [this](const Done& done) {
    coordinator().prepare(transactional_producer(), done);
  };
  ONCELOG_TRY(with_retries([&] { return wait_for_status(store().shard(), start); }));
  return token;
}

Status ProducerCore::complete(const PreparedToken& token) {
  if (!options_.two_phase) return not_two_phase();
  if (in_transaction_) ONCELOG_TRY(prepared_ == token ? commit() : abort());
  if (token == PreparedToken() || token == committed_) return {};
  return make_error(ErrorCode::kInvalidTxnState,
                    "prepared transaction " + token_text(token) + " of \"" +
                        options_.transactional_id +
                        "\" was aborted, or the database or the store is out of date; the last "
                        "committed token is " +
                        token_text(committed_));
}

Status ProducerCore::try_end(bool commit, const std::shared_ptr<UnsyncedCommit>& unsynced) {
  const auto start = [&](const auto& done) {
    coordinator().end(transactional_producer(), {.commit = commit, .until_complete = true}, done,
                      unsynced);
  };
  ONCELOG_TRY_ASSIGN(const TransactionEnd ended, wait_for<TransactionEnd>(store().shard(), start));
  if (!ended.complete) {
    return make_error(ErrorCode::kConcurrentTransactions,
                      "the transaction is decided, but a marker cannot be written yet; retry");
  }
  identity_ = ended.next;
  return {};
}

Status ProducerCore::end(bool commit) {
  if (needs_end_) {
    const auto attempt = [&] { return try_end(commit); };
    ONCELOG_TRY(with_retries([&] {
      Status status = attempt();
      // A send to a closed log adds it to the transaction, which must remain abortable.
      // A prepared transaction may be completed before the application has opened its logs.
      if ((!commit || prepared_) && retry_with_closed_logs(status, attempt).ok()) status = {};
      return status;
    }));
  }
  if (commit && prepared_) committed_ = *prepared_;
  prepared_.reset();
  batching_.clear();
  partitions_.clear();
  retained_bytes_ = 0;
  unsynced_logs_.clear();
  unsynced_offsets_.clear();
  may_be_decided_ = false;
  in_transaction_ = false;
  needs_end_ = false;
  failure_ = {};
  send_error_ = {};
  return {};
}

}  // namespace oncelog
