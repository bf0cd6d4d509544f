// The requests that precede a producer's writes: InitProducerId, adding partitions, verification.
//
// `init_producer` first aborts the id's open transaction, if any, and fences its producer. The
// caller then gets the next epoch, or a new producer id if the epochs are exhausted.
#include <algorithm>
#include <utility>

#include "storage/base/assert.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/records/name_partition.h"
#include "txn/records/offset_records.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

TransactionInfo info_of(const TxnMetadata& txn) {
  const TxnLogValue& record = txn.record;
  TransactionInfo info;
  info.transactional_id = txn.transactional_id;
  info.state = record.state;
  info.identity = identity_of(record);
  info.timeout_ms = record.timeout_ms;
  info.start_ms = record.start_ms;
  info.last_update_ms = record.last_update_ms;
  info.partitions = partitions_of(record);
  std::sort(info.partitions.begin(), info.partitions.end());
  return info;
}

bool has_added(const TxnMetadata& txn, const std::vector<TopicPartition>& partitions,
               AppendSync sync) {
  return txn.record.state == TransactionState::kOngoing && has_partitions(txn.record, partitions) &&
         (sync == AppendSync::kDeferred || !txn.unsynced);
}

}  // namespace

void CoordinatorCore::init_producer(const InitProducer& request,
                                    const Callback<ProducerIdentity>& done, AppendSync additions) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  if (!request.transactional_id) {
    producer_ids_.next([done](const Result<ProducerId>& id) {
      if (id.ok()) {
        done(ProducerIdentity{*id, 0});
      } else {
        done(id.error());
      }
    });
    return;
  }
  if (request.timeout_ms < 1 || request.timeout_ms > options_.timeout_max_ms) {
    done(make_error(ErrorCode::kInvalidTransactionTimeout,
                    "transaction timeout " + std::to_string(request.timeout_ms) + " is not in 1.." +
                        std::to_string(options_.timeout_max_ms) + " ms"));
    return;
  }
  init({request, additions == AppendSync::kDeferred},
       request.expected ? request.expected->epoch : kNoProducerEpoch, done);
}

Status CoordinatorCore::check_collision(const TxnMetadata& txn, const LogCore& log,
                                        const PartitionProducer& known) const {
  if (known.identity.id == kNoProducerId) return {};
  if (!is_foreign_producer(txn.record, coordinator_epoch(txn), log.name(), known)) return {};
  return make_error(ErrorCode::kInvalidProducerIdMapping,
                    "the partition has state for producer id " + std::to_string(known.identity.id) +
                        " (epoch " + std::to_string(known.identity.epoch) +
                        ") that the coordinator of \"" + txn.transactional_id +
                        "\" did not write; initialize the producer again to get a new id")
      .at(log.directory());
}

void CoordinatorCore::check_collisions(TxnMetadata& txn, const Logs& logs, const Then& then) {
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

/// `replaces` is the epoch in the caller's original request, or -1 if it gave none.
void CoordinatorCore::init(const InitRequest& request, ProducerEpoch replaces,
                           const Callback<ProducerIdentity>& done) {
  const std::string& name = *request.transactional_id;
  const Result<StateLog*> state = log_of(name);
  if (!state.ok()) {
    done(state.error());
    return;
  }
  TxnMetadata& txn = (*state)->txns[name];
  if (txn.change) {
    retry_later(
        txn, [this, request, replaces, done] { init(request, replaces, done); }, done);
    return;
  }
  InitStep step = InitStep::kNewProducerId;
  if (txn.record.producer_id == kNoProducerId) {
    txn.transactional_id = name;
    txn.partition = static_cast<std::int32_t>(*state - logs_.data());
  } else {
    const Result<InitStep> decided = decide_init(txn.record, txn.replaced, request.expected);
    if (!decided.ok()) {
      done(decided.error());
      return;
    }
    step = *decided;
  }
  switch (step) {
    case InitStep::kRepeat:
      done(identity_of(txn.record));
      break;
    case InitStep::kAbortFirst:
      init_after_abort(txn, request, replaces, done);
      break;
    case InitStep::kNextEpoch:
      init_next_epoch(txn, request, replaces, done);
      break;
    case InitStep::kNewProducerId:
      init_new_id(txn, request, replaces, done);
      break;
  }
}

void CoordinatorCore::init_next_epoch(TxnMetadata& txn, const InitRequest& request,
                                      ProducerEpoch replaces,
                                      const Callback<ProducerIdentity>& done) {
  check_collisions(txn, open_logs(), [this, &txn, request, replaces, done](const Status& status) {
    if (!running_) return done(status.error());
    if (!status.ok()) return init_new_id(txn, request, replaces, done);
    ONCELOG_ASSERT(txn.record.producer_epoch < kProducerEpochMax);
    const auto epoch = static_cast<ProducerEpoch>(txn.record.producer_epoch + 1);
    begin_change(txn);
    store_identity(txn, {txn.record.producer_id, epoch}, request, replaces, done);
  });
}

void CoordinatorCore::init_new_id(TxnMetadata& txn, const InitRequest& request,
                                  ProducerEpoch replaces, const Callback<ProducerIdentity>& done) {
  begin_change(txn);
  producer_ids_.next([this, &txn, request, replaces, done](const Result<ProducerId>& next) {
    if (next.ok()) {
      store_identity(txn, {*next, 0}, request, replaces, done);
      return;
    }
    done(next.error());
    end_change(txn);
  });
}

void CoordinatorCore::init_after_abort(TxnMetadata& txn, const InitRequest& request,
                                       ProducerEpoch replaces,
                                       const Callback<ProducerIdentity>& done) {
  fence_and_abort(txn, [this, &txn, request, replaces, done](const Status& decided) {
    if (!decided.ok()) {
      done(decided.error());
      return;
    }
    // The caller is still the current producer: its own request caused the fence. So the retry
    // expects the bumped epoch.
    InitRequest again = request;
    if (again.expected) again.expected = identity_of(txn.record);
    retry_later(
        txn, [this, again, replaces, done] { init(again, replaces, done); }, done);
  });
}

void CoordinatorCore::store_identity(TxnMetadata& txn, const ProducerIdentity& next,
                                     const InitRequest& request, ProducerEpoch replaces,
                                     const Callback<ProducerIdentity>& done) {
  TxnLogValue value = initialised(txn.record, next, request.timeout_ms, now_ms());
  value.defers_sync = request.defers_sync;
  store_record(txn, value, [this, &txn, next, replaces, done](const Status& stored) {
    if (stored.ok()) {
      txn.replaced = replaces;
      done(next);
    } else {
      done(stored.error());
    }
    end_change(txn);
  });
}

void CoordinatorCore::add_partitions(const TransactionalProducer& producer,
                                     const std::vector<TopicPartition>& partitions,
                                     const Done& done, AppendSync sync) {
  const Result<TxnMetadata*> found =
      find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) {
    done(found.status());
    return;
  }
  TxnMetadata& txn = **found;
  if (txn.change) {
    retry_later(
        txn,
        [this, producer, partitions, done, sync] {
          add_partitions(producer, partitions, done, sync);
        },
        done);
    return;
  }
  if (const Status current = check_producer(txn.record, producer); !current.ok())
    return done(current);
  Logs joining;
  for (const TopicPartition& partition : partitions) {
    const StoreCore::Presence log = store_.find(partition);
    if (!log.exists) {
      return done(
          make_error(ErrorCode::kNotFound, "partition does not exist").at(to_string(partition)));
    }
    if (log.open != nullptr && !has_partition(txn.record, partition)) joining.push_back(log.open);
  }
  const int version = producer.transaction_version;
  check_collisions(txn, joining,
                   [this, &txn, version, partitions, done, sync](const Status& status) {
                     if (!status.ok()) return done(status);
                     store_partitions(txn, version, partitions, done, sync);
                   });
}

/// REQUIRES: no change is in progress, and the producer and the partitions have been checked.
void CoordinatorCore::store_partitions(TxnMetadata& txn, int transaction_version,
                                       const std::vector<TopicPartition>& partitions,
                                       const Done& done, AppendSync sync) {
  ONCELOG_ASSERT(txn.change == nullptr);
  if (!may_defer_sync(txn.record)) sync = AppendSync::kNow;
  if (partitions.empty() || has_added(txn, partitions, sync)) return done({});
  begin_change(txn);
  store_record(
      txn, with_partitions(txn.record, partitions, transaction_version, now_ms()),
      [this, &txn, done](const Status& stored) {
        done(stored);
        end_change(txn);
      },
      sync);
}

/// Determined on use, because the offset store may create its logs after the coordinator opens. A
/// wrong count would send the marker to a log that does not hold the group's offsets.
Result<std::int32_t> CoordinatorCore::offsets_partition_count() {
  const auto exists = [this](std::int32_t partition) {
    return store_.find({std::string(kOffsetsLogTopic), partition}).exists;
  };
  if (exists(offsets_partitions_ - 1) && !exists(offsets_partitions_)) return offsets_partitions_;
  const std::int32_t configured = options_.offsets_partitions;
  const bool automatic = configured == kPartitionsFromDirectory;
  const std::int32_t stored = stored_partition_count(
      store_.logs(), kOffsetsLogTopic, automatic ? kDefaultInternalPartitions : configured);
  if (!automatic && stored != configured) {
    return make_error(ErrorCode::kInvalidArgument,
                      "offsets_partitions is " + std::to_string(configured) +
                          ", but __consumer_offsets has " + std::to_string(stored) + " partitions");
  }
  offsets_partitions_ = stored;
  return stored;
}

void CoordinatorCore::add_offsets(const TransactionalProducer& producer, const std::string& group,
                                  const Callback<TopicPartition>& done, AppendSync sync) {
  const Result<std::int32_t> count = offsets_partition_count();
  if (!count.ok()) {
    done(count.error());
    return;
  }
  const std::optional<std::int32_t> partition = partition_of_name(group, *count);
  if (!partition) {
    done(make_error(ErrorCode::kInvalidArgument, "group id must be valid UTF-8"));
    return;
  }
  const TopicPartition log{std::string(kOffsetsLogTopic), *partition};
  add_partitions(
      producer, {log},
      [log, done](const Status& added) {
        if (added.ok()) {
          done(log);
        } else {
          done(added.error());
        }
      },
      sync);
}

/// Gets the log's verification guard before it checks the transaction. A marker that is written
/// between the two steps invalidates the guard, so the log rejects the late batch.
void CoordinatorCore::begin_write(const TransactionalProducer& producer,
                                  const TopicPartition& partition, Sequence first_sequence,
                                  const Callback<VerificationToken>& done) {
  const Result<TxnMetadata*> entry =
      find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!entry.ok()) {
    done(entry.error());
    return;
  }
  TxnMetadata& txn = **entry;
  if (txn.change) {
    retry_later(
        txn,
        [this, producer, partition, first_sequence, done] {
          begin_write(producer, partition, first_sequence, done);
        },
        done);
    return;
  }
  const std::shared_ptr<LogCore> log = store_.find(partition).open;
  if (log == nullptr) {
    done(make_error(ErrorCode::kNotFound, "partition does not exist or is not open")
             .at(to_string(partition)));
    return;
  }
  struct Found {
    PartitionProducer known;
    Result<VerificationToken> guard = VerificationToken{0};
  };
  const auto found = std::make_shared<Found>();
  const auto start = [found, producer, first_sequence](LogCore& core, std::size_t) {
    found->known = find_producer(core.producers().producers(), producer.identity.id);
    found->guard = core.start_verification(producer.identity.id, producer.identity.epoch,
                                           first_sequence, producer.transaction_version);
  };
  const Done reply = [found, done](const Status& status) {
    done(status.ok() ? found->guard : status.error());
  };
  run_on_logs(txn, {log}, start, [this, &txn, producer, log, found, reply](Status status) {
    if (status.ok() && producer.identity == identity_of(txn.record))
      status = check_collision(txn, *log, found->known);
    if (!status.ok() || !found->guard.ok() || *found->guard == 0) return reply(status);
    confirm_write(txn, producer, log, reply);
  });
}

/// Version 1 producers add their partitions themselves. For version 2, the first write does.
void CoordinatorCore::confirm_write(TxnMetadata& txn, const TransactionalProducer& producer,
                                    const std::shared_ptr<LogCore>& log, const Done& done) {
  if (producer.transaction_version == 1) return done(verify(producer, {log->name()}));
  const Status current = check_producer(txn.record, producer);
  if (!current.ok()) return done(current);
  if (has_added(txn, {log->name()}, AppendSync::kNow)) return done({});
  begin_change(txn);
  store_record_before(
      txn, with_partitions(txn.record, {log->name()}, producer.transaction_version, now_ms()), log,
      [this, &txn, done](const Status& stored) {
        done(stored);
        end_change(txn);
      });
}

/// Checks the last written record without waiting for a change in progress. That is safe because
/// the log checks the verification guard when it appends.
Status CoordinatorCore::verify(const TransactionalProducer& producer,
                               const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn,
                     find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping));
  const TxnLogValue& record = txn->record;
  ONCELOG_TRY(check_producer(record, producer));
  if (is_prepared(record.state)) {
    return make_error(ErrorCode::kConcurrentTransactions, "the transaction is still completing");
  }
  if (record.state == TransactionState::kOngoing && has_partitions(record, partitions)) return {};
  return make_error(ErrorCode::kTransactionAbortable,
                    "a partition was not added to the transaction");
}

Result<TransactionInfo> CoordinatorCore::describe(const std::string& transactional_id) {
  ONCELOG_TRY_ASSIGN(const TxnMetadata* const txn,
                     find(transactional_id, ErrorCode::kTransactionalIdNotFound));
  if (txn->record.producer_id != kNoProducerId) return info_of(*txn);
  return make_error(ErrorCode::kTransactionalIdNotFound,
                    "the transactional id is still being initialized");
}

Result<std::vector<TransactionInfo>> CoordinatorCore::list() const {
  ONCELOG_TRY(check_running());
  std::vector<TransactionInfo> all;
  for (const StateLog& state : logs_) {
    for (const auto& [id, txn] : state.txns) {
      if (txn.record.producer_id != kNoProducerId) all.push_back(info_of(txn));
    }
  }
  std::sort(all.begin(), all.end(), [](const TransactionInfo& a, const TransactionInfo& b) {
    return a.transactional_id < b.transactional_id;
  });
  return all;
}

}  // namespace oncelog
