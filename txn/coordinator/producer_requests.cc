// Initializes producers, and adds partitions to their transactions.
//
// `init` first aborts the id's open transaction, if any, and fences its producer. The caller then
// gets the next epoch, or a new producer id if the epochs are exhausted.
#include "txn/coordinator/producer_requests.h"

#include <utility>

#include "storage/base/assert.h"
#include "txn/log/visit_logs.h"

namespace oncelog {
namespace {

/// The record with further partitions. If they begin a transaction, this notes the time.
TxnLogValue joined_record(TxnMetadata& txn, const std::vector<TopicPartition>& partitions,
                          int version, const CoordinatorContext& context) {
  if (txn.record.state != TransactionState::kOngoing)
    txn.started_ns = context.store.clock().monotonic_ns();
  return with_partitions(txn.record, partitions, version, context.now_ms());
}

bool has_added(const TxnMetadata& txn, const std::vector<TopicPartition>& partitions,
               AppendSync sync) {
  return txn.record.state == TransactionState::kOngoing && has_partitions(txn.record, partitions) &&
         (sync == AppendSync::kDeferred || !txn.unsynced);
}

}  // namespace

void ProducerRequests::run_on_logs(TxnMetadata& txn, const LogCores& logs,
                                   std::function<void(LogCore&, std::size_t)> visit, Then then) {
  if (logs.empty()) return then({});
  table_.begin_change(txn);
  table_.wait(txn, std::move(then));
  const Then visited =
      table_.keep_alive_for(Then([this, &txn](const Status&) { table_.end_change(txn); }));
  visit_logs(context_.store.shard(), logs, std::move(visit),
             [core = context_.work.keep_alive(), visited] { visited({}); });
}

Status ProducerRequests::check_collision(const TxnMetadata& txn, const LogCore& log,
                                         const PartitionProducer& known) const {
  if (known.identity.id == kNoProducerId) return {};
  if (!is_foreign_producer(txn.record, writer_.coordinator_epoch(), log.name(), known)) return {};
  return make_error(ErrorCode::kInvalidProducerIdMapping,
                    "the partition has state for producer id " + std::to_string(known.identity.id) +
                        " (epoch " + std::to_string(known.identity.epoch) +
                        ") that the coordinator of \"" + txn.transactional_id +
                        "\" did not write; initialize the producer again to get a new id")
      .at(log.directory());
}

void ProducerRequests::check_collisions(TxnMetadata& txn, const LogCores& logs, const Then& then) {
  const auto found = std::make_shared<std::vector<PartitionProducer>>(logs.size());
  const auto read = [found, producer_id = txn.record.producer_id](const LogCore& log,
                                                                  std::size_t i) {
    found->at(i) = find_producer(log.producers().producers(), producer_id);
  };
  run_on_logs(txn, logs, read, [this, &txn, logs, found, then](Status status) {
    for (std::size_t i = 0; i < logs.size() && status.ok(); ++i)
      status = check_collision(txn, *logs[i], found->at(i));
    then(status);
  });
}

void ProducerRequests::init(const InitRequest& request, const IdentityDone& done) {
  const Result<TxnMetadata*> found = table_.find_or_add(request.transactional_id);
  if (!found.ok()) return done(found.error());
  TxnMetadata& txn = **found;
  if (txn.change) {
    table_.retry_later(
        txn, [this, request, done] { init(request, done); }, done);
    return;
  }
  if (request.mode.keeps_prepared && txn.record.is_in_doubt()) {
    if (request.mode.two_phase) return init_new_id(txn, request, done);
    return done(
        make_error(ErrorCode::kInvalidTxnState,
                   "transactional id \"" + txn.transactional_id +
                       "\" has a prepared transaction; enable two-phase commit to complete it"));
  }
  InitStep step = InitStep::kNewProducerId;
  if (txn.record.producer_id != kNoProducerId) {
    const Result<InitStep> decided = decide_init(txn.record, txn.replaced, request.expected);
    if (!decided.ok()) {
      const ProducerIdentity caller = request.expected.value_or(ProducerIdentity());
      return writer_.refuse({request.transactional_id, caller}, decided.error(), done);
    }
    step = *decided;
  }
  switch (step) {
    case InitStep::kRepeat:
      done(identity_of(txn.record));
      break;
    case InitStep::kAbortFirst:
      init_after_abort(txn, request, done);
      break;
    case InitStep::kNextEpoch:
      init_next_epoch(txn, request, done);
      break;
    case InitStep::kNewProducerId:
      init_new_id(txn, request, done);
      break;
  }
}

void ProducerRequests::init_next_epoch(TxnMetadata& txn, const InitRequest& request,
                                       const IdentityDone& done) {
  // Retention waits only for the transactions of local producer ids.
  if (request.mode.two_phase && txn.record.producer_id < kFirstLocalProducerId)
    return init_new_id(txn, request, done);
  check_collisions(txn, context_.partitions.sole_logs(),
                   [this, &txn, request, done](const Status& status) {
                     if (!table_.running().ok()) return done(table_.running().error());
                     if (!status.ok()) return init_new_id(txn, request, done);
                     ONCELOG_ASSERT(txn.record.producer_epoch < kProducerEpochMax);
                     const auto epoch = static_cast<ProducerEpoch>(txn.record.producer_epoch + 1);
                     table_.begin_change(txn);
                     store_identity(txn, {txn.record.producer_id, epoch}, request,
                                    table_.deadlines().bound(done));
                   });
}

void ProducerRequests::init_new_id(TxnMetadata& txn, const InitRequest& request,
                                   const IdentityDone& done) {
  table_.begin_change(txn);
  const IdentityDone reply = table_.deadlines().bound(done);
  ResultCallback<ProducerId> with_id = [this, &txn, request,
                                        reply](const Result<ProducerId>& next) {
    if (next.ok()) return store_identity(txn, {*next, 0}, request, reply);
    reply(next.error());
    table_.end_change(txn);
  };
  context_.next_producer_id(table_.keep_alive_for(std::move(with_id)));
}

void ProducerRequests::init_after_abort(TxnMetadata& txn, const InitRequest& request,
                                        const IdentityDone& done) {
  ender_.fence_and_abort(txn, [this, &txn, request, done](const Status& decided) {
    if (!decided.ok()) {
      done(decided.error());
      return;
    }
    // The caller is still the current producer: its own request caused the fence. So the retry
    // expects the bumped epoch.
    InitRequest again = request;
    if (again.expected) again.expected = identity_of(txn.record);
    table_.retry_later(
        txn, [this, again, done] { init(again, done); }, done);
  });
}

void ProducerRequests::store_identity(TxnMetadata& txn, const ProducerIdentity& next,
                                      const InitRequest& request, const IdentityDone& done) {
  txn.announce_fence();
  TxnLogValue value = txn.record;
  if (value.is_in_doubt()) {
    value.next_producer_id = next.id;
    value.next_producer_epoch = next.epoch;
  } else {
    value = initialised(txn.record, next, request.timeout_ms, context_.now_ms());
  }
  value.defers_sync = request.mode.defers_sync;
  value.syncs_at_once = request.mode.is_library && !request.mode.defers_sync;
  writer_.store(txn, value,
                [this, &txn, next, replaces = request.replaces, done](const Status& stored) {
                  if (stored.ok()) {
                    txn.replaced = replaces;
                    txn.is_abandoned = false;
                    done(next);
                  } else {
                    done(stored.error());
                  }
                  table_.end_change(txn);
                });
}

void ProducerRequests::add_partitions(const TransactionalProducer& producer,
                                      const std::vector<TopicPartition>& partitions,
                                      const Done& done, AppendSync sync) {
  const Result<TxnMetadata*> found =
      table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) return writer_.refuse(producer, found.error(), done);
  TxnMetadata& txn = **found;
  if (txn.change) {
    table_.retry_later(
        txn,
        [this, producer, partitions, done, sync] {
          add_partitions(producer, partitions, done, sync);
        },
        done);
    return;
  }
  if (const Status current = check_writer(txn.record, producer); !current.ok())
    return writer_.refuse(producer, current.error(), done);
  LogCores joining;
  for (const TopicPartition& partition : partitions) {
    if (!context_.partitions.exists(partition)) {
      return done(
          make_error(ErrorCode::kNotFound, "partition does not exist").at(to_string(partition)));
    }
    if (has_partition(txn.record, partition)) continue;
    if (auto log = context_.partitions.sole_log(partition)) joining.push_back(std::move(log));
  }
  if (!may_defer_sync(txn.record)) sync = AppendSync::kNow;
  const auto add = [this, &txn, producer, partitions, done, sync](const Status& status) {
    if (!status.ok() || partitions.empty()) return done(status);
    if (has_added(txn, partitions, sync)) return writer_.confirm_retry(producer, done);
    const int version = producer.transaction_version;
    const Then stored = table_.begin_request(txn, done);
    writer_.store(txn, joined_record(txn, partitions, version, context_), stored, sync);
  };
  check_collisions(txn, joining, add);
}

bool ProducerRequests::add_without_record(const TransactionalProducer& producer,
                                          const LogCores& logs,
                                          const std::vector<TopicPartition>& partitions,
                                          std::int64_t entries_bytes) {
  const Result<TxnMetadata*> found =
      table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) return false;
  TxnMetadata& txn = **found;
  // At the last epoch, the decision would wait for a new producer id.
  if (txn.change || txn.record.state == TransactionState::kOngoing || !may_defer_sync(txn.record) ||
      txn.record.producer_epoch >= kProducerEpochMax || !check_writer(txn.record, producer).ok())
    return false;
  LogCore& state_log = writer_.log();
  if (!state_log.route().is_here() || !share_journal(state_log, logs)) return false;
  for (const std::shared_ptr<LogCore>& log : logs) {
    const PartitionProducer known =
        find_producer(log->producers().producers(), producer.identity.id);
    if (known.has_open_txn || !check_collision(txn, *log, known).ok()) return false;
  }
  TxnLogValue ongoing = joined_record(txn, partitions, producer.transaction_version, context_);
  if (!state_log.can_stage(StateWriter::batch_bytes_max(txn.transactional_id, ongoing),
                           entries_bytes))
    return false;
  table_.set_record(txn, std::move(ongoing));
  txn.unsynced = true;
  return true;
}

void ProducerRequests::keep_partitions(const TransactionalProducer& producer,
                                       const std::vector<TopicPartition>& kept) {
  const Result<TxnMetadata*> found =
      table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) return;
  TxnMetadata& txn = **found;
  if (txn.change || txn.record.state != TransactionState::kOngoing ||
      !check_writer(txn.record, producer).ok())
    return;
  TxnLogValue emptied = txn.record;
  emptied.topics.emplace();
  table_.set_record(
      txn, with_partitions(emptied, kept, producer.transaction_version, context_.now_ms()));
}

void ProducerRequests::prepare(const TransactionalProducer& producer, const Done& done) {
  const Result<TxnMetadata*> found =
      table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) return done(found.status());
  TxnMetadata& txn = **found;
  if (txn.change) {
    return table_.retry_later(
        txn, [this, producer, done] { prepare(producer, done); }, done);
  }
  if (const Status current = check_producer(txn.record, producer); !current.ok())
    return done(current);
  const Then stored = table_.begin_request(txn, done);
  writer_.store(txn, in_doubt(txn.record, context_.now_ms()), stored);
}

/// One call of `begin_writes`.
struct ProducerRequests::Verification {
  TransactionalProducer producer_of(const WriteToVerify& write) const {
    return {request.transactional_id, write.identity, request.transaction_version};
  }
  /// A failure applies to the `pending` writes.
  void finish(const Status& status) const {
    for (WriteToVerify* const write : pending) {
      if (!status.ok()) write->guard = status.error();
    }
    done(request.writes);
  }

  WritesToVerify request;
  WritesVerified done;
  std::vector<WriteToVerify*> pending;  // their outcome depends on the current step
  // For each write with an open log. Its shard may still set these after a stop has ended the call.
  LogCores logs;
  std::vector<PartitionProducer> known;
  std::vector<Result<VerificationToken>> guards;
};

void ProducerRequests::begin_writes(WritesToVerify request, WritesVerified done) {
  const auto call = std::make_shared<Verification>();
  call->request = std::move(request);
  call->done = std::move(done);
  for (WriteToVerify& write : call->request.writes)
    call->pending.push_back(&write);
  take_guards(call);
}

/// Gets each log's verification guard before it checks the transaction. A marker that is written
/// between the two steps invalidates the guard, so the log rejects the late batch.
void ProducerRequests::take_guards(const std::shared_ptr<Verification>& call) {
  const Done finish = [call](const Status& status) { call->finish(status); };
  const Result<TxnMetadata*> entry =
      table_.find(call->request.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!entry.ok()) {
    if (call->pending.empty()) return finish({});
    return writer_.refuse(call->producer_of(*call->pending.front()), entry.error(), finish);
  }
  TxnMetadata& txn = **entry;
  if (txn.change) {
    return table_.retry_later(
        txn, [this, call] { take_guards(call); }, finish);
  }
  call->pending.clear();
  for (WriteToVerify& write : call->request.writes) {
    if (std::shared_ptr<LogCore> log = context_.store.find(write.partition).open) {
      call->logs.push_back(std::move(log));
      call->pending.push_back(&write);
    } else {
      write.guard = make_error(ErrorCode::kNotFound, "partition does not exist or is not open")
                        .at(to_string(write.partition));
    }
  }
  call->known.resize(call->logs.size());
  call->guards.resize(call->logs.size(), VerificationToken{0});
  const auto start = [call](LogCore& log, std::size_t i) {
    const WriteToVerify& write = *call->pending[i];
    call->known[i] = find_producer(log.producers().producers(), write.identity.id);
    call->guards[i] =
        log.start_verification(write.identity.id, write.identity.epoch, write.first_sequence,
                               call->request.transaction_version);
  };
  run_on_logs(txn, call->logs, start, [this, &txn, call](const Status& status) {
    status.ok() ? confirm_writes(txn, call) : call->finish(status);
  });
}

/// Version 1 producers add their partitions themselves. For version 2, the first write does.
void ProducerRequests::confirm_writes(TxnMetadata& txn, const std::shared_ptr<Verification>& call) {
  const int version = call->request.transaction_version;
  const std::vector<WriteToVerify*> writes = std::exchange(call->pending, {});
  LogCores joining;
  std::vector<TopicPartition> names;
  WriteToVerify* refused = nullptr;
  for (std::size_t i = 0; i < writes.size(); ++i) {
    WriteToVerify& write = *writes[i];
    write.guard = call->guards[i];
    if (write.identity == identity_of(txn.record) &&
        context_.partitions.sole_log(write.partition)) {
      const Status own = check_collision(txn, *call->logs[i], call->known[i]);
      if (!own.ok()) write.guard = own.error();
    }
    if (!write.guard.ok() || *write.guard == 0) continue;
    const TransactionalProducer producer = call->producer_of(write);
    const Status allowed =
        version == 1 ? verify(producer, {write.partition}) : check_writer(txn.record, producer);
    if (!allowed.ok()) {
      write.guard = allowed.error();
      refused = &write;
    } else if (version != 1 && !has_added(txn, {write.partition}, AppendSync::kNow)) {
      call->pending.push_back(&write);
      joining.push_back(call->logs[i]);
      names.push_back(write.partition);
    }
  }
  const Done finish = [call](const Status& status) { call->finish(status); };
  if (!joining.empty()) {
    const Then stored = table_.begin_request(txn, finish);
    return writer_.store_before(txn, joined_record(txn, names, version, context_), joining, stored);
  }
  if (refused == nullptr || version == 1) return finish({});
  call->pending = {refused};
  writer_.refuse(call->producer_of(*refused), Error(refused->guard.error()), finish);
}

/// Checks the last written record without waiting for a change in progress. That is safe because
/// the log checks the verification guard when it appends.
Status ProducerRequests::verify(const TransactionalProducer& producer,
                                const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn,
                     table_.find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping));
  const TxnLogValue& record = txn->record;
  ONCELOG_TRY(check_writer(record, producer));
  if (is_prepared(record.state)) {
    return make_error(ErrorCode::kConcurrentTransactions, "the transaction is still completing");
  }
  if (record.state == TransactionState::kOngoing && has_partitions(record, partitions)) return {};
  return make_error(ErrorCode::kTransactionAbortable,
                    "a partition was not added to the transaction");
}

}  // namespace oncelog
