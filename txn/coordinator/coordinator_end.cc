// How a transaction ends: the decision, the markers, the complete record.
//
//   decide            Prepare* is durable: from here on nothing can change the outcome
//   complete          a marker to every partition, all at once; the markers of many transactions
//                     that go to one log at the same time share its commit
//   on_markers_done   Complete* is written, and those who waited look again
//
// A log that cannot take its marker (closed, full, failed) blocks the id until it can; a deleted
// one does not. After a restart every partition gets its marker again: for one that has it that
// changes nothing.
#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/marker_writer.h"

namespace oncelog {

void CoordinatorCore::end(const TransactionalProducer& producer, const EndTransaction& how,
                          const Answer<TransactionEnd>& done) {
  const Result<NamedId*> found =
      find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) {
    done(found.error());
    return;
  }
  NamedId& id = **found;
  if (id.second.change) {
    retry_later(
        id, [this, producer, how, done] { end(producer, how, done); }, done);
    return;
  }
  const Result<EndStep> step = decide_end(id.second.record, producer, how.commit);
  if (!step.ok()) {
    // Kafka Streams recovers from a timeout only if its commit is reported as fenced.
    const bool may_have_timed_out =
        options_.resume_after_timeout && id.second.record.state == TransactionState::kCompleteAbort;
    const Status current = check_producer(id.second.record, producer);
    done(may_have_timed_out && !current.ok() ? current.error() : step.error());
    return;
  }
  if (*step == EndStep::kRepeat) {
    done(TransactionEnd{identity_of(id.second.record), true});
    return;
  }
  const Then decided = [this, &id, how, done](const Status& status) {
    if (!status.ok()) {
      done(status.error());
      return;
    }
    const ProducerIdentity next = next_identity(id.second.record);
    if (!how.until_complete) {
      done(TransactionEnd{next, false});
      return;
    }
    wait(id, [next, done](const Status& completed) { done(TransactionEnd{next, completed.ok()}); });
  };
  Decision decision;
  decision.commit = how.commit;
  decision.transaction_version = producer.transaction_version;
  begin_change(id);
  if (!how.commit) return make_decision(id, decision, decided);
  sync_written_logs(id, [this, &id, decision, decided](const Status& synced) {
    Status ready = check_running();
    if (ready.ok() && !synced.ok()) {
      ready = make_error(ErrorCode::kCoordinatorNotAvailable,
                         "cannot sync the transaction's batches: " + to_string(synced.error()));
    }
    if (ready.ok()) return make_decision(id, decision, decided);
    decided(ready);
    end_change(id);
  });
}

/// A kWritten log acknowledges batches that a power loss could still take from a committed
/// transaction.
void CoordinatorCore::sync_written_logs(const NamedId& id, const Then& then) {
  Logs logs;
  for (const TopicPartition& partition : partitions_of(id.second.record)) {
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
    log->route().dispatch([log, flushed] { log->flush(flushed); });
  }
}

void CoordinatorCore::begin_decision(NamedId& id, const Decision& decision, const Then& decided) {
  begin_change(id);
  make_decision(id, decision, decided);
}

/// REQUIRES: a change.
void CoordinatorCore::make_decision(NamedId& id, const Decision& decision, const Then& decided) {
  if (!needs_producer_id(id.second.record, decision)) {
    decide(id, decision, decided);
    return;
  }
  ids_.next([this, &id, decision, decided](const Result<ProducerId>& next) {
    if (!next.ok()) {
      decided(next.status());
      end_change(id);
      return;
    }
    Decision with_successor = decision;
    with_successor.next_producer_id = *next;
    decide(id, with_successor, decided);
  });
}

void CoordinatorCore::force_abort(const std::string& transactional_id, const Done& done) {
  const Result<NamedId*> found = find(transactional_id, ErrorCode::kTransactionalIdNotFound);
  if (!found.ok()) {
    done(found.status());
    return;
  }
  NamedId& id = **found;
  if (id.second.change) {
    retry_later(
        id, [this, transactional_id, done] { force_abort(transactional_id, done); }, done);
  } else if (id.second.record.state == TransactionState::kOngoing) {
    fence_and_abort(id, done);
  } else {
    done({});
  }
}

/// Ends an open transaction without its producer, which is fenced by the epoch.
void CoordinatorCore::fence_and_abort(NamedId& id, const Then& decided) {
  Decision decision;
  decision.transaction_version = id.second.record.client_transaction_version;
  decision.fences = true;
  begin_decision(id, decision, decided);
}

/// `decided` runs when the decision is durable, before the markers go out. REQUIRES: a change.
void CoordinatorCore::decide(NamedId& id, const Decision& decision, const Then& decided) {
  store_record(id, prepared(id.second.record, decision, now_ms()),
               [this, &id, decided](const Status& stored) {
                 decided(stored);
                 if (!stored.ok()) {
                   end_change(id);
                   return;
                 }
                 id.second.change->unmarked = partitions_of(id.second.record);
                 complete(id);
               });
}

/// Sends the markers that are missing. REQUIRES: prepared, with a change.
void CoordinatorCore::complete(NamedId& id) {
  if (!running_) return;  // T4
  Change& change = *id.second.change;
  if (change.blocked) {
    change.blocked = false;
    std::erase(blocked_, &id);
  }
  for (const TopicPartition& partition : std::exchange(change.unmarked, {}))
    send_marker(id, partition);
  if (change.markers_in_flight == 0) on_markers_done(id);
}

void CoordinatorCore::send_marker(NamedId& id, const TopicPartition& partition) {
  const StoreCore::Presence log = store_.find(partition);
  if (!log.exists && is_deleted(partition)) return;  // nothing is left to be ended there
  Change& change = *id.second.change;
  if (log.open == nullptr) {
    change.unmarked.push_back(partition);
    return;
  }
  const TxnLogValue& record = id.second.record;
  const bool commit = record.state == TransactionState::kPrepareCommit;
  ++change.markers_in_flight;
  write_marker(log.open,
               {identity_of(record), commit, coordinator_epoch(id), now_ms(), record.interrupted},
               track([this, &id, partition](const Status& marked) {
                 Change& ending = *id.second.change;
                 if (!marked.ok()) ending.unmarked.push_back(partition);
                 if (--ending.markers_in_flight == 0) on_markers_done(id);
               }));
}

void CoordinatorCore::on_markers_done(NamedId& id) {
  if (!running_) return;
  if (!id.second.change->unmarked.empty()) {
    block(id);
    return;
  }
  ++id.second.change->markers_in_flight;  // nobody begins anew while the record is on its way
  const Then written = [this, &id](const Status& stored) {
    --id.second.change->markers_in_flight;
    if (stored.ok()) {
      end_change(id);
    } else {
      block(id);
    }
  };
  // If a power loss drops this record, the next startup repeats the markers.
  store_record(id, completed(id.second.record, now_ms()), written, AppendSync::kDeferred);
}

/// The transaction stays decided, and the calls that wait for its completion are told to come back.
void CoordinatorCore::block(NamedId& id) {
  Change& change = *id.second.change;
  ONCELOG_ASSERT(!change.blocked && change.markers_in_flight == 0);
  change.blocked = true;
  blocked_.push_back(&id);
  const std::string cause = change.unmarked.empty() ? "the transaction log is unavailable"
                                                    : to_string(change.unmarked.front()) +
                                                          " is unavailable or rejects its marker";
  const Error why = make_error(ErrorCode::kConcurrentTransactions,
                               "cannot complete the transaction of \"" + id.first + "\": " + cause);
  for (const Change::Waiting& waiting : std::exchange(change.waiting, {}))
    waiting(why);
}

void CoordinatorCore::try_blocked(const std::function<bool(const Change&)>& which) {
  for (NamedId* const id : std::vector<NamedId*>(blocked_)) {
    if (id->second.change->blocked && which(*id->second.change)) complete(*id);
  }
}

}  // namespace oncelog
