// Ends a transaction in three steps:
//
//   decide           stores PrepareCommit or PrepareAbort. Once committed, the outcome is final.
//                    If one journal serves all the logs, the markers share its frame.
//   complete         sends the other markers to all partitions concurrently. Markers of different
//                    transactions that reach a log together share its group commit.
//   on_markers_done  writes CompleteCommit or CompleteAbort, and retries the waiting requests.
//
// A closed, full or failed log blocks the id until it accepts its marker. A deleted log is skipped.
// In a cluster, `ClusterPartitions` retries each marker instead.
//
// After a restart, the markers of a prepared transaction are sent again. A repeated marker would
// end the producer's next transaction if that is already open in the partition, so `write_marker`
// skips such a partition (docs/reference/transactions.md#crash-safety).
#include "txn/coordinator/transaction_ender.h"

#include <algorithm>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

void TransactionEnder::end(const TransactionalProducer& producer, const EndTransaction& how,
                           const ResultCallback<TransactionEnd>& done,
                           const std::shared_ptr<UnsyncedCommit>& unsynced,
                           const std::shared_ptr<CommitReceipt>& receipt) {
  const Result<TxnMetadata*> found =
      table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) return writer_.refuse(producer, found.error(), done);
  TxnMetadata& txn = **found;
  if (txn.change) {
    table_.retry_later(
        txn, [=, this] { end(producer, how, done, unsynced, receipt); }, done);
    return;
  }
  const Result<EndStep> step = decide_end(txn.record, producer, how.commit);
  const bool is_repeat = step.ok() && *step == EndStep::kRepeat;
  if (unsynced && !is_repeat) {
    // A restart may have lost partitions of the list, or the whole transaction.
    const bool is_listed = txn.record.state == TransactionState::kOngoing &&
                           has_partitions(txn.record, unsynced->partitions);
    if (!step.ok() || !is_listed) return done(unsynced->refuse());
  }
  if (!step.ok()) {
    // Kafka Streams recovers from a timeout only if its commit is reported as fenced.
    const bool may_have_timed_out = context_.options.resume_after_timeout &&
                                    txn.record.state == TransactionState::kCompleteAbort;
    const Status current = check_producer(txn.record, producer);
    const Error why = may_have_timed_out && !current.ok() ? current.error() : step.error();
    return writer_.refuse(producer, why, done);
  }
  if (is_repeat) {
    const TransactionEnd ended{identity_of(txn.record), true};
    return writer_.confirm_retry(producer, [done, ended](const Status& confirmed) {
      done(confirmed.ok() ? Result<TransactionEnd>(ended) : confirmed.error());
    });
  }
  Then decided = [this, &txn, how, done](const Status& status) {
    if (!status.ok()) {
      done(status.error());
      return;
    }
    const ProducerIdentity next = next_identity(txn.record);
    if (!how.until_complete) {
      done(TransactionEnd{next, false});
      return;
    }
    table_.wait(txn, [next, done](const Status& completed) {
      done(TransactionEnd{next, completed.ok()});
    });
  };
  Decision decision;
  decision.commit = how.commit;
  decision.transaction_version = producer.transaction_version;
  table_.begin_change(txn);
  txn.change->unsynced = unsynced;
  txn.change->receipt = receipt;
  // An unsynced commit is decided only if one journal has all batches ahead of the decision.
  if (!how.commit || unsynced) return make_decision(txn, decision, std::move(decided));
  sync_written_logs(txn, [this, &txn, decision, decided](const Status& synced) {
    Status ready = table_.running();
    if (ready.ok() && !synced.ok()) {
      ready = make_error(ErrorCode::kCoordinatorNotAvailable,
                         "cannot sync the transaction's batches: " + to_string(synced.error()))
                  .with_cause_of(synced.error());
    }
    if (ready.ok()) return make_decision(txn, decision, decided);
    decided(ready);
    table_.end_change(txn);
  });
}

/// A kWritten log acknowledges batches before they are durable. Without this sync, a power loss
/// could remove them from a committed transaction.
void TransactionEnder::sync_written_logs(const TxnMetadata& txn, const Then& then) {
  LogCores logs;
  for (const TopicPartition& partition : partitions_of(txn.record)) {
    std::shared_ptr<LogCore> log = context_.partitions.sole_log(partition);
    if (log == nullptr) continue;
    // The offsets decide, because the log's options may have changed since the appends.
    const OffsetSnapshot offsets = log->view().offsets();
    if (offsets.acknowledged_end > offsets.durable_end) logs.push_back(std::move(log));
  }
  if (logs.empty()) return then({});
  const auto left = std::make_shared<std::size_t>(logs.size());
  const auto first_error = std::make_shared<Status>();
  const Then finish_one =
      table_.keep_alive_for(Then([left, first_error, then](const Status& status) {
        if (first_error->ok()) *first_error = status;
        if (--*left == 0) then(*first_error);
      }));
  for (const std::shared_ptr<LogCore>& log : logs) {
    const Then flushed = context_.work.track(finish_one);
    log->route().dispatch([log, flushed] { log->make_durable(flushed); });
  }
}

void TransactionEnder::begin_decision(TxnMetadata& txn, const Decision& decision,
                                      const Then& decided) {
  table_.begin_change(txn);
  make_decision(txn, decision, decided);
}

/// Allocates the next producer id if one is needed, then decides.
/// REQUIRES: a change is in progress.
void TransactionEnder::make_decision(TxnMetadata& txn, const Decision& decision, Then unbounded) {
  ONCELOG_ASSERT(txn.change != nullptr);
  Then decided = table_.deadlines().bound(std::move(unbounded));
  if (!needs_producer_id(txn.record, decision)) {
    decide(txn, decision, std::move(decided));
    return;
  }
  ResultCallback<ProducerId> with_id = [this, &txn, decision,
                                        decided](const Result<ProducerId>& next) {
    if (!next.ok()) {
      decided(next.status());
      table_.end_change(txn);
      return;
    }
    Decision with_successor = decision;
    with_successor.next_producer_id = *next;
    decide(txn, with_successor, decided);
  };
  context_.next_producer_id(table_.keep_alive_for(std::move(with_id)));
}

void TransactionEnder::force_abort(const std::string& transactional_id, const Done& done) {
  const Result<TxnMetadata*> found =
      table_.find(transactional_id, ErrorCode::kTransactionalIdNotFound);
  if (!found.ok()) return writer_.refuse({transactional_id}, found.error(), done);
  TxnMetadata& txn = **found;
  if (txn.change) {
    table_.retry_later(
        txn, [this, transactional_id, done] { force_abort(transactional_id, done); }, done);
  } else if (txn.record.state == TransactionState::kOngoing) {
    fence_and_abort(txn, done);
  } else {
    writer_.confirm_leadership(transactional_id, done);
  }
}

void TransactionEnder::fence_and_abort(TxnMetadata& txn, const Then& decided) {
  ONCELOG_ASSERT(txn.record.state == TransactionState::kOngoing);
  Decision decision;
  decision.transaction_version = txn.record.client_transaction_version;
  decision.fences = true;
  txn.announce_fence();
  begin_decision(txn, decision, decided);
}

/// The logs of the transaction's partitions, if they can share a journal with the transaction log.
LogCores TransactionEnder::logs_on_one_shard(const TxnMetadata& txn) const {
  if (!context_.store.uses_journal()) return {};
  const Shard& shard = writer_.log().shard();
  LogCores logs;
  const std::vector<TopicPartition> partitions = partitions_of(txn.record);
  logs.reserve(partitions.size());
  for (const TopicPartition& partition : partitions) {
    logs.push_back(context_.partitions.sole_log(partition));
    const LogCore* const log = logs.back().get();
    if (log == nullptr || &log->shard() != &shard) return {};
    if (log->options().durability != Durability::kDurable) return {};
  }
  return logs;
}

MarkerRequest TransactionEnder::marker_of(const TxnLogValue& record, const Change& change) const {
  return {.producer = identity_of(record),
          .commit = record.state == TransactionState::kPrepareCommit,
          .coordinator_epoch = writer_.coordinator_epoch(),
          .now_ms = context_.now_ms(),
          .interrupted = record.interrupted,
          .transaction_version = record.client_transaction_version >= 2 ? 2 : 1,
          .receipt = change.receipt};
}

/// `decided` runs when the decision is committed. REQUIRES: a change is in progress.
void TransactionEnder::decide(TxnMetadata& txn, const Decision& decision, Then decided) {
  LogCores logs = logs_on_one_shard(txn);
  if (logs.empty() && txn.change->unsynced) {
    decided(txn.change->unsynced->refuse());
    return table_.end_change(txn);
  }
  TxnLogValue value = prepared(txn.record, decision, context_.now_ms());
  const auto write = std::make_shared<DecisionWrite>(
      DecisionWrite{writer_.encode(txn.transactional_id, value), marker_of(value, *txn.change),
                    std::move(logs), txn.change->unsynced});
  auto on_stored = [this, &txn, record = std::move(value), write,
                    decided = std::move(decided)](const Status& stored) mutable {
    if (stored.ok()) {
      table_.set_record(txn, std::move(record));
      txn.unsynced = false;
    }
    const bool is_refused = write->unsynced && write->unsynced->needs_sync;
    if (txn.change->receipt && !is_refused) txn.change->receipt->on_decision(stored.ok());
    decided(stored);
    if (!stored.ok()) return table_.end_change(txn);
    txn.change->unmarked = write->unmarked ? *write->unmarked : partitions_of(txn.record);
    complete(txn);
  };
  writer_.append_decision(write, std::move(on_stored));
}

void TransactionEnder::complete(TxnMetadata& txn) {
  ONCELOG_ASSERT(is_prepared(txn.record.state));  // T2
  ONCELOG_ASSERT(txn.change != nullptr && txn.change->writes_in_flight == 0);
  Change& change = *txn.change;
  if (!table_.running().ok() || change.is_fenced) return;  // T4
  if (!change.blocked.ok()) {
    change.blocked = {};
    std::erase(blocked_, &txn);
  }
  if (change.is_inherited) return repeat_decision(txn);
  const MarkerRequest marker = marker_of(txn.record, change);
  change.writes_in_flight = change.unmarked.size() + 1;  // one for this loop
  for (const TopicPartition& partition : std::exchange(change.unmarked, {})) {
    Then marked = [this, &txn, &change, partition](const Status& status) {
      if (!status.ok()) {
        change.unmarked.push_back(partition);
        change.is_fenced = change.is_fenced || status.error().code == ErrorCode::kNotCoordinator;
      }
      if (--change.writes_in_flight == 0) on_markers_done(txn);
    };
    context_.partitions.send_marker(writer_.log().name().partition, partition, marker,
                                    table_.keep_alive_for(std::move(marked)));
  }
  if (--change.writes_in_flight == 0) on_markers_done(txn);
}

/// An earlier leader may hold an uncommitted completion. If it led again, it would send no marker
/// that fences ours, and a late one would end the next transaction of a version 1 producer.
/// A record that is committed in this epoch rules that completion out.
void TransactionEnder::repeat_decision(TxnMetadata& txn) {
  ++txn.change->writes_in_flight;
  writer_.store(txn, txn.record, [this, &txn](const Status& stored) {
    --txn.change->writes_in_flight;
    if (!stored.ok()) return block(txn);
    txn.change->is_inherited = false;
    complete(txn);
  });
}

void TransactionEnder::on_markers_done(TxnMetadata& txn) {
  ONCELOG_ASSERT(txn.change != nullptr && txn.change->writes_in_flight == 0);  // T2
  if (!table_.running().ok()) return;
  if (!txn.change->unmarked.empty()) {
    block(txn);
    return;
  }
  ++txn.change->writes_in_flight;  // counts the completion record while it is in flight
  const Then written = [this, &txn](const Status& stored) {
    --txn.change->writes_in_flight;
    if (stored.ok()) {
      table_.end_change(txn);
    } else {
      block(txn);
    }
  };
  // If a power loss drops this record, the next startup repeats the markers.
  writer_.store(txn, completed(txn.record, context_.now_ms()), written, AppendSync::kDeferred);
}

Error TransactionEnder::blocked_error(const TxnMetadata& txn) const {
  const Change& change = *txn.change;
  std::string cause = "the transaction log is unavailable";
  if (change.is_fenced) {
    cause = to_string(change.unmarked.front()) + " has a marker of a newer coordinator";
  } else if (!change.is_inherited && !change.unmarked.empty()) {
    const bool is_open = context_.partitions.sole_log(change.unmarked.front()) != nullptr;
    cause = to_string(change.unmarked.front());
    cause += is_open ? " is unavailable or rejects its marker" : " is not open";
  }
  return make_error(
      change.is_fenced ? ErrorCode::kNotCoordinator : ErrorCode::kConcurrentTransactions,
      "cannot complete the transaction of \"" + txn.transactional_id + "\": " + cause);
}

/// The transaction stays decided. Requests that wait for its completion get a retriable error.
void TransactionEnder::block(TxnMetadata& txn) {
  Change& change = *txn.change;
  ONCELOG_ASSERT(change.blocked.ok() && change.writes_in_flight == 0);
  const Error why = blocked_error(txn);
  change.blocked = why;
  blocked_.push_back(&txn);
  for (const Then& waiter : std::exchange(change.waiters, {}))
    waiter(why);
}

void TransactionEnder::retry_blocked(const TopicPartition* partition) {
  for (TxnMetadata* const txn : std::vector<TxnMetadata*>(blocked_)) {
    const Change& change = *txn->change;
    const bool is_wanted = partition == nullptr ||
                           std::ranges::find(change.unmarked, *partition) != change.unmarked.end();
    if (!change.blocked.ok() && is_wanted) complete(*txn);
  }
}

}  // namespace oncelog
