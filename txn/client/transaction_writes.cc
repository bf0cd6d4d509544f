// The batches and offsets of a producer's open transaction.
#include "txn/client/transaction_writes.h"

#include <functional>
#include <utility>

#include "storage/format/sequence.h"
#include "txn/log/append_together.h"
#include "txn/log/visit_logs.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {
namespace {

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

/// The shard's driver only.
Result<VerificationToken> start_guard(LogCore& log, const ProducerIdentity& producer,
                                      Sequence sequence) {
  constexpr int kVerificationVersion = 2;  // Kafka's transaction version
  return log.start_verification(producer.id, producer.epoch, sequence, kVerificationVersion);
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

void TransactionWrites::expect_offsets(const std::string& group) {
  const Result<OffsetStore*> offsets = session_.offsets();
  const Result<TopicPartition> log = offsets.ok() ? (*offsets)->log_of(group) : offsets.error();
  if (log.ok() && store().find(*log).open != nullptr) expected_log_ = *log;
}

Status TransactionWrites::join(std::span<PendingBatch* const> batches) {
  std::vector<TopicPartition> joining;
  for (const PendingBatch* const batch : batches) {
    Partition& partition = partitions_.at(batch->partition);
    if (!partition.is_kept_by(store().find(batch->partition).open)) partition.joined_in = 0;
    if (!has_joined(partition)) joining.push_back(batch->partition);
  }
  if (joining.empty()) return {};
  if (expected_log_) joining.push_back(*expected_log_);
  has_begun_ = true;  // even a failed request may have taken effect
  ONCELOG_TRY(add_partitions(joining));
  std::vector<PendingBatch*> unguarded;
  LogCores logs;
  // An abort from here on raises the epoch in these logs, so it cannot leave a batch undecided.
  for (PendingBatch* const batch : batches) {
    const Partition& partition = partitions_.at(batch->partition);
    const std::shared_ptr<LogCore> log = store().find(batch->partition).open;
    if (has_joined(partition) || log == nullptr) continue;  // the append reports a closed log
    ONCELOG_TRY(resend_lost(batch->partition, partition));
    unguarded.push_back(batch);
    logs.push_back(log);
  }
  return logs.empty() ? Status() : set_guards(unguarded, logs);
}

/// Waits once for all logs.
Status TransactionWrites::set_guards(const std::vector<PendingBatch*>& batches,
                                     const LogCores& logs) const {
  std::vector<Result<VerificationToken>> guards(logs.size(), VerificationToken{0});
  const auto verify = [&](LogCore& log, std::size_t i) {
    guards[i] = start_guard(log, session_.identity(), batches[i]->base_sequence);
  };
  ONCELOG_TRY(wait_for_status(store().shard(), [&](const Done& done) {
    visit_logs(store().shard(), logs, verify, [done] { done({}); });
  }));
  for (std::size_t i = 0; i < batches.size(); ++i) {
    ONCELOG_TRY_ASSIGN(batches[i]->guard, std::move(guards[i]));
  }
  return {};
}

bool TransactionWrites::is_writing_to(const TopicPartition& name) const {
  const auto found = partitions_.find(name);
  return found != partitions_.end() && has_joined(found->second) &&
         found->second.is_kept_by(store().find(name).open);
}

Status TransactionWrites::add_partitions(const std::vector<TopicPartition>& names) const {
  return wait_for_status(store().shard(), [&](const Done& done) {
    session_.coordinator().add_partitions(session_.producer(), names, done, session_.sync_mode());
  });
}

Result<VerificationToken> TransactionWrites::guard_for(LogCore& log, Sequence sequence) const {
  return run_and_wait<VerificationToken>(
      log.route(), [&] { return start_guard(log, session_.identity(), sequence); });
}

void TransactionWrites::on_stored(PendingBatch& batch, bool is_durable) {
  Partition& partition = partitions_.at(batch.partition);
  partition.joined_in = session_.generation();
  partition.next_sequence = batch.next_sequence;
  partition.written_to = batch.log;
  partition.recoveries = batch.recoveries;
  unsynced_logs_.insert(batch.partition);
  if (is_durable) {
    retained_bytes_ -= partition.unsynced.size_bytes();
    partition.unsynced = {};
  } else {
    retained_bytes_ += batch.bytes.size();
    partition.unsynced.add({batch.base_sequence, std::move(batch.bytes)});
  }
}

/// Appends the unsynced batches that the log lost when it was reopened or reloaded.
Status TransactionWrites::resend_lost(const TopicPartition& name,
                                      const Partition& partition) const {
  const std::shared_ptr<LogCore> log = store().find(name).open;
  if (partition.unsynced.empty() || log == nullptr || partition.is_kept_by(log)) return {};
  ONCELOG_TRY_ASSIGN(const Sequence expected, run_and_wait<Sequence>(log->route(), [&] {
                       return expected_sequence(*log, session_.identity());
                     }));
  ONCELOG_TRY(add_partitions({name}));
  for (const UnsyncedBatches::Batch& batch : partition.unsynced.from(expected)) {
    ONCELOG_TRY_ASSIGN(const VerificationToken guard, guard_for(*log, batch.base_sequence));
    std::vector<LogAppend> append;
    append.push_back({log, Buffer::copy_of(batch.bytes.bytes()), {.guard = guard}, true});
    append.back().checks_timestamps = false;  // the log has accepted them before
    for (const Result<AppendResult>& result : append_together(std::move(append)))
      ONCELOG_TRY(result.status());
  }
  return {};
}

Status TransactionWrites::send_offsets(const std::string& group,
                                       const std::vector<GroupOffset>& offsets) {
  // Earlier offsets that are not durable would be resent after these, and overwrite them.
  const bool defers = !unsynced_offsets_.empty() ||
                      (session_.sync_mode() == AppendSync::kDeferred && store().uses_journal());
  return commit_offsets(group, offsets, defers ? AppendSync::kDeferred : AppendSync::kNow);
}

Status TransactionWrites::commit_offsets(const std::string& group,
                                         const std::vector<GroupOffset>& offsets, AppendSync sync) {
  ONCELOG_TRY_ASSIGN(OffsetStore* const offset_store, session_.offsets());
  ONCELOG_TRY_ASSIGN(const VerificationToken guard,
                     offset_store->start_verification(group, session_.identity()));
  has_begun_ = true;
  const auto add = [&](const auto& done) {
    session_.coordinator().add_offsets(session_.producer(), group, done, session_.sync_mode());
  };
  ONCELOG_TRY_ASSIGN(const TopicPartition log, wait_for<TopicPartition>(store().shard(), add));
  track(log);  // a reload since the verification invalidates the guard
  unsynced_logs_.insert(log);
  const OffsetCommit how{.producer = session_.identity(), .guard = guard};
  if (sync == AppendSync::kNow) return commit_announced(*offset_store, group, offsets, how);
  ONCELOG_TRY_ASSIGN(const DeferredCommit commit,
                     commit_deferred(*offset_store, group, offsets, how));
  on_offsets_stored(group, offsets, log, commit);
  return {};
}

void TransactionWrites::on_offsets_stored(const std::string& group,
                                          const std::vector<GroupOffset>& offsets,
                                          const TopicPartition& log, const DeferredCommit& commit) {
  track(log);
  unsynced_logs_.insert(log);
  if (!commit.is_durable || !unsynced_offsets_.empty())
    unsynced_offsets_.push_back({group, offsets, log, commit});
}

Status TransactionWrites::sync() {
  for (const auto& [name, partition] : partitions_)
    ONCELOG_TRY(resend_lost(name, partition));
  ONCELOG_TRY(sync_offsets());
  ONCELOG_TRY(wait_for_status(store().shard(), [this](const Done& done) { start_syncs(done); }));
  unsynced_logs_.clear();
  for (auto& [name, partition] : partitions_)
    partition.unsynced = {};
  retained_bytes_ = 0;
  return {};
}

/// Sends the offsets again if their log was reloaded or reopened, which may have lost them. The
/// last write of an offset wins, so all that followed those offsets must then be sent again too.
Status TransactionWrites::sync_offsets() {
  bool has_resent = false;
  for (const UnsyncedOffsets& unsynced : unsynced_offsets_) {
    const std::shared_ptr<LogCore> log = store().find(unsynced.log).open;
    const auto make_durable = [&log](const Done& done) { log->make_durable(done); };
    if (!has_resent && log != nullptr && unsynced.commit.is_in(*log)) {
      ONCELOG_TRY(wait_for_status(log->route(), make_durable));
      if (unsynced.commit.is_in(*log)) continue;
    }
    ONCELOG_TRY(commit_offsets(unsynced.group, unsynced.offsets, AppendSync::kNow));
    has_resent = true;
  }
  unsynced_offsets_.clear();
  return {};
}

/// Starts all syncs at once, so that they run concurrently.
void TransactionWrites::start_syncs(const Done& done) const {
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
    if (session_.coordinator().is_deleted(name)) continue;  // it gets no marker either
    names.push_back(name);
    const auto found = partitions_.find(name);
    if (found == partitions_.end() || found->second.unsynced.empty()) continue;
    ++progress->left;
    if (log.open == nullptr) {
      finish_one(make_error(ErrorCode::kNotOpen, "the log is not open").at(to_string(name)));
    } else {
      log.open->route().dispatch(std::bind_front(sync_batches, log.open, session_.identity(),
                                                 found->second.next_sequence, finish_one));
    }
  }
  session_.coordinator().add_partitions(session_.producer(), names, finish_one);
}

std::shared_ptr<UnsyncedCommit> TransactionWrites::unsynced_commit() const {
  auto unsynced = std::make_shared<UnsyncedCommit>();
  unsynced->partitions = std::vector(unsynced_logs_.begin(), unsynced_logs_.end());
  unsynced->has_batches = [this](const LogCore& log) { return has_batches(log); };
  return unsynced;
}

/// Whether the log has kept all that the transaction wrote to it. Runs on the log's shard.
bool TransactionWrites::has_batches(const LogCore& log) const {
  for (const UnsyncedOffsets& unsynced : unsynced_offsets_) {
    if (unsynced.log == log.name() && !unsynced.commit.is_in(log)) return false;
  }
  const auto found = partitions_.find(log.name());
  if (found == partitions_.end() || found->second.unsynced.empty()) return true;
  const Result<Sequence> expected = expected_sequence(log, session_.identity());
  return expected.ok() && *expected == found->second.next_sequence;
}

std::uint64_t TransactionWrites::count_recoveries() const {
  std::uint64_t count = 0;
  for (const auto& [name, partition] : partitions_) {
    std::shared_ptr<LogCore> log = partition.written_to.lock();
    if (log == nullptr) log = store().find(name).open;
    if (log != nullptr) count += log->recoveries();
  }
  return count;
}

void TransactionWrites::clear() {
  partitions_.clear();
  retained_bytes_ = 0;
  unsynced_logs_.clear();
  unsynced_offsets_.clear();
  expected_log_.reset();
  has_begun_ = false;
}

}  // namespace oncelog
