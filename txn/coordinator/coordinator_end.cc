// Ends a transaction in three steps:
//
//   decide           stores PrepareCommit or PrepareAbort. Once durable, the outcome is final.
//                    If one journal serves all the logs, the markers share its frame.
//   complete         sends the other markers to all partitions concurrently. Markers of different
//                    transactions that reach a log together share its group commit.
//   on_markers_done  writes CompleteCommit or CompleteAbort, and retries the waiting requests.
//
// A closed, full or failed log blocks the id until it accepts its marker. A deleted log is skipped.
//
// After a restart, the markers of a prepared transaction are sent again. A repeated marker would
// end the producer's next transaction if that is already open in the partition, so `write_marker`
// skips such a partition (docs/transactions.md#crash-safety).
#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/marker_writer.h"

namespace oncelog {

void CoordinatorCore::end(const TransactionalProducer& producer, const EndTransaction& how,
                          const Callback<TransactionEnd>& done,
                          const std::shared_ptr<UnsyncedCommit>& unsynced) {
  const Result<TxnMetadata*> found =
      find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) {
    done(found.error());
    return;
  }
  TxnMetadata& txn = **found;
  if (txn.change) {
    retry_later(
        txn, [this, producer, how, done, unsynced] { end(producer, how, done, unsynced); }, done);
    return;
  }
  const Result<EndStep> step = decide_end(txn.record, producer, how.commit);
  const bool is_repeat = step.ok() && *step == EndStep::kRepeat;
  if (unsynced && !is_repeat) {
    // A restart may have lost partitions of the list, or the whole transaction.
    const bool is_listed = txn.record.state == TransactionState::kOngoing &&
                           has_partitions(txn.record, unsynced->partitions);
    if (!step.ok() || !is_listed || logs_on_one_shard(txn).empty()) return done(unsynced->refuse());
  }
  if (!step.ok()) {
    // Kafka Streams recovers from a timeout only if its commit is reported as fenced.
    const bool may_have_timed_out =
        options_.resume_after_timeout && txn.record.state == TransactionState::kCompleteAbort;
    const Status current = check_producer(txn.record, producer);
    done(may_have_timed_out && !current.ok() ? current.error() : step.error());
    return;
  }
  if (is_repeat) {
    done(TransactionEnd{identity_of(txn.record), true});
    return;
  }
  const Then decided = [this, &txn, how, done](const Status& status) {
    if (!status.ok()) {
      done(status.error());
      return;
    }
    const ProducerIdentity next = next_identity(txn.record);
    if (!how.until_complete) {
      done(TransactionEnd{next, false});
      return;
    }
    wait(txn, [next, done](const Status& completed) {
      done(TransactionEnd{next, completed.ok()});
    });
  };
  Decision decision;
  decision.commit = how.commit;
  decision.transaction_version = producer.transaction_version;
  begin_change(txn);
  txn.change->unsynced = unsynced;
  if (!how.commit) return make_decision(txn, decision, decided);
  sync_written_logs(txn, [this, &txn, decision, decided](const Status& synced) {
    Status ready = check_running();
    if (ready.ok() && !synced.ok()) {
      ready = make_error(ErrorCode::kCoordinatorNotAvailable,
                         "cannot sync the transaction's batches: " + to_string(synced.error()));
    }
    if (ready.ok()) return make_decision(txn, decision, decided);
    decided(ready);
    end_change(txn);
  });
}

/// A kWritten log acknowledges batches before they are durable. Without this sync, a power loss
/// could remove them from a committed transaction.
void CoordinatorCore::sync_written_logs(const TxnMetadata& txn, const Then& then) {
  Logs logs;
  for (const TopicPartition& partition : partitions_of(txn.record)) {
    std::shared_ptr<LogCore> log = store_.find(partition).open;
    if (log != nullptr && log->options().durability == Durability::kWritten)
      logs.push_back(std::move(log));
  }
  if (logs.empty()) return then({});
  const auto left = std::make_shared<std::size_t>(logs.size());
  const auto first_error = std::make_shared<Status>();
  for (const std::shared_ptr<LogCore>& log : logs) {
    const Then flushed = track([left, first_error, then](const Status& status) {
      if (first_error->ok()) *first_error = status;
      if (--*left == 0) then(*first_error);
    });
    log->route().dispatch([log, flushed] { log->make_durable(flushed); });
  }
}

void CoordinatorCore::begin_decision(TxnMetadata& txn, const Decision& decision,
                                     const Then& decided) {
  begin_change(txn);
  make_decision(txn, decision, decided);
}

/// Allocates the next producer id if one is needed, then decides.
/// REQUIRES: a change is in progress.
void CoordinatorCore::make_decision(TxnMetadata& txn, const Decision& decision,
                                    const Then& decided) {
  ONCELOG_ASSERT(txn.change != nullptr);
  if (!needs_producer_id(txn.record, decision)) {
    decide(txn, decision, decided);
    return;
  }
  producer_ids_.next([this, &txn, decision, decided](const Result<ProducerId>& next) {
    if (!next.ok()) {
      decided(next.status());
      end_change(txn);
      return;
    }
    Decision with_successor = decision;
    with_successor.next_producer_id = *next;
    decide(txn, with_successor, decided);
  });
}

void CoordinatorCore::force_abort(const std::string& transactional_id, const Done& done) {
  const Result<TxnMetadata*> found = find(transactional_id, ErrorCode::kTransactionalIdNotFound);
  if (!found.ok()) {
    done(found.status());
    return;
  }
  TxnMetadata& txn = **found;
  if (txn.change) {
    retry_later(
        txn, [this, transactional_id, done] { force_abort(transactional_id, done); }, done);
  } else if (txn.record.state == TransactionState::kOngoing) {
    fence_and_abort(txn, done);
  } else {
    done({});
  }
}

/// Aborts the open transaction without a request from its producer, and fences that producer.
void CoordinatorCore::fence_and_abort(TxnMetadata& txn, const Then& decided) {
  ONCELOG_ASSERT(txn.record.state == TransactionState::kOngoing);
  Decision decision;
  decision.transaction_version = txn.record.client_transaction_version;
  decision.fences = true;
  begin_decision(txn, decision, decided);
}

/// The logs of the transaction's partitions, if they can share a journal with the transaction log.
CoordinatorCore::Logs CoordinatorCore::logs_on_one_shard(const TxnMetadata& txn) const {
  if (!store_.uses_journal()) return {};
  const Shard& shard = logs_[static_cast<std::size_t>(txn.partition)].log->shard();
  Logs logs;
  for (const TopicPartition& partition : partitions_of(txn.record)) {
    logs.push_back(store_.find(partition).open);
    const LogCore* const log = logs.back().get();
    if (log == nullptr || &log->shard() != &shard) return {};
    if (log->options().durability != Durability::kDurable) return {};
  }
  return logs;
}

MarkerRequest CoordinatorCore::marker_of(const TxnMetadata& txn, const TxnLogValue& record) const {
  const bool commit = record.state == TransactionState::kPrepareCommit;
  return {identity_of(record), commit, coordinator_epoch(txn), now_ms(), record.interrupted};
}

/// `decided` runs when the decision is durable. REQUIRES: a change is in progress.
void CoordinatorCore::decide(TxnMetadata& txn, const Decision& decision, const Then& decided) {
  const TxnLogValue value = prepared(txn.record, decision, now_ms());
  const auto write = std::make_shared<DecisionWrite>(
      DecisionWrite{encode_record(txn, value), marker_of(txn, value), logs_on_one_shard(txn),
                    txn.change->unsynced});
  const Then on_stored = [this, &txn, value, write, decided](const Status& stored) {
    if (stored.ok()) {
      txn.record = value;
      txn.unsynced = false;
    }
    decided(stored);
    if (!stored.ok()) return end_change(txn);
    txn.change->unmarked = partitions_of(txn.record);
    std::sort(write->marked.begin(), write->marked.end());
    std::erase_if(txn.change->unmarked, [&write](const TopicPartition& partition) {
      return std::binary_search(write->marked.begin(), write->marked.end(), partition);
    });
    complete(txn);
  };
  StateLog& state = logs_[static_cast<std::size_t>(txn.partition)];
  write_decision(state.log, write, track_append(state, on_stored));
}

/// Sends the missing markers. REQUIRES: the id is prepared, and its change has no write in flight.
void CoordinatorCore::complete(TxnMetadata& txn) {
  ONCELOG_ASSERT(is_prepared(txn.record.state));  // T2
  ONCELOG_ASSERT(txn.change != nullptr && txn.change->markers_in_flight == 0);
  if (!running_) return;  // T4
  Change& change = *txn.change;
  if (change.blocked) {
    change.blocked = false;
    std::erase(blocked_, &txn);
  }
  for (const TopicPartition& partition : std::exchange(change.unmarked, {}))
    send_marker(txn, partition);
  if (change.markers_in_flight == 0) on_markers_done(txn);
}

void CoordinatorCore::send_marker(TxnMetadata& txn, const TopicPartition& partition) {
  const StoreCore::Presence log = store_.find(partition);
  if (!log.exists && is_deleted(partition)) return;  // a deleted partition needs no marker
  Change& change = *txn.change;
  if (log.open == nullptr) {
    change.unmarked.push_back(partition);
    return;
  }
  ++change.markers_in_flight;
  write_marker(log.open, marker_of(txn, txn.record),
               track([this, &txn, partition](const Status& marked) {
                 Change& ending = *txn.change;
                 if (!marked.ok()) ending.unmarked.push_back(partition);
                 if (--ending.markers_in_flight == 0) on_markers_done(txn);
               }));
}

void CoordinatorCore::on_markers_done(TxnMetadata& txn) {
  ONCELOG_ASSERT(txn.change != nullptr && txn.change->markers_in_flight == 0);  // T2
  if (!running_) return;
  if (!txn.change->unmarked.empty()) {
    block(txn);
    return;
  }
  ++txn.change->markers_in_flight;  // counts the completion record while it is in flight
  const Then written = [this, &txn](const Status& stored) {
    --txn.change->markers_in_flight;
    if (stored.ok()) {
      end_change(txn);
    } else {
      block(txn);
    }
  };
  // If a power loss drops this record, the next startup repeats the markers.
  store_record(txn, completed(txn.record, now_ms()), written, AppendSync::kDeferred);
}

std::vector<TopicPartition> CoordinatorCore::closed_partitions(
    const std::string& transactional_id) {
  const Result<TxnMetadata*> found = find(transactional_id, ErrorCode::kTransactionalIdNotFound);
  if (!found.ok() || !(*found)->change) return {};
  std::vector<TopicPartition> closed = (*found)->change->unmarked;
  std::erase_if(closed, [this](const TopicPartition& name) {
    return store_.find(name).open != nullptr || is_deleted(name);
  });
  return closed;
}

Error CoordinatorCore::blocked_error(const TxnMetadata& txn) const {
  const std::vector<TopicPartition>& unmarked = txn.change->unmarked;
  std::string cause = "the transaction log is unavailable";
  if (!unmarked.empty()) {
    cause = to_string(unmarked.front());
    cause += store_.find(unmarked.front()).open ? " is unavailable or rejects its marker"
                                                : " is not open";
  }
  return make_error(ErrorCode::kConcurrentTransactions, "cannot complete the transaction of \"" +
                                                            txn.transactional_id + "\": " + cause);
}

/// The transaction stays decided. Requests that wait for its completion get a retriable error.
void CoordinatorCore::block(TxnMetadata& txn) {
  Change& change = *txn.change;
  ONCELOG_ASSERT(!change.blocked && change.markers_in_flight == 0);
  change.blocked = true;
  blocked_.push_back(&txn);
  const Error why = blocked_error(txn);
  for (const Change::Waiter& waiter : std::exchange(change.waiters, {}))
    waiter(why);
}

void CoordinatorCore::try_blocked(const std::function<bool(const Change&)>& which) {
  for (TxnMetadata* const txn : std::vector<TxnMetadata*>(blocked_)) {
    if (txn->change->blocked && which(*txn->change)) complete(*txn);
  }
}

}  // namespace oncelog
