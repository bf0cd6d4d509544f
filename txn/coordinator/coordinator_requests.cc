// What producers ask of the coordinator before they write: who they are, and where they may write.
//
//   init_producer  an open transaction of the id is aborted first, and its producer fenced; then
//   the
//                  caller gets the next epoch, or a new producer id when the epochs are used up
#include <algorithm>
#include <utility>

#include "txn/coordinator/coordinator_core.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/records/name_partition.h"
#include "txn/records/offset_records.h"
#include "txn/store/internal_logs.h"

namespace oncelog {
namespace {

TransactionInfo info_of(const NamedId& id) {
  const TxnLogValue& record = id.second.record;
  TransactionInfo info;
  info.transactional_id = id.first;
  info.state = record.state;
  info.identity = identity_of(record);
  info.timeout_ms = record.timeout_ms;
  info.start_ms = record.start_ms;
  info.last_update_ms = record.last_update_ms;
  info.partitions = partitions_of(record);
  std::sort(info.partitions.begin(), info.partitions.end());
  return info;
}

}  // namespace

void CoordinatorCore::init_producer(const InitProducer& request,
                                    const Answer<ProducerIdentity>& done, AppendSync additions) {
  if (const Status running = check_running(); !running.ok()) {
    done(running.error());
    return;
  }
  if (!request.transactional_id) {
    ids_.next([done](const Result<ProducerId>& id) {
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

Status CoordinatorCore::check_collision(const NamedId& id, const LogCore& log,
                                        const PartitionProducer& known) const {
  if (known.identity.id == kNoProducerId) return {};
  if (!is_foreign_producer(id.second.record, coordinator_epoch(id), log.name(), known)) return {};
  return make_error(ErrorCode::kInvalidProducerIdMapping,
                    "the partition has state for producer id " + std::to_string(known.identity.id) +
                        " (epoch " + std::to_string(known.identity.epoch) +
                        ") that the coordinator of \"" + id.first +
                        "\" did not write; initialize the producer again to get a new id")
      .at(log.directory());
}

void CoordinatorCore::check_collisions(NamedId& id, const Logs& logs, const Then& then) {
  const auto found = std::make_shared<std::vector<PartitionProducer>>(logs.size());
  const auto read = [found, producer_id = id.second.record.producer_id](const LogCore& log,
                                                                        std::size_t i) {
    found->at(i) = find_producer(log.producers().producers(), producer_id);
  };
  consult(id, logs, read, [this, &id, logs, found, then](Status status) {
    for (std::size_t i = 0; i < logs.size() && status.ok(); ++i)
      status = check_collision(id, *logs[i], found->at(i));
    then(status);
  });
}

/// `replaces` is the epoch under which the caller knew itself when it called, -1 when it did not
/// say.
void CoordinatorCore::init(const InitRequest& request, ProducerEpoch replaces,
                           const Answer<ProducerIdentity>& done) {
  const std::string& name = *request.transactional_id;
  const Result<StateLog*> state = log_of(name);
  if (!state.ok()) {
    done(state.error());
    return;
  }
  NamedId& id = *(*state)->ids.try_emplace(name).first;
  KnownId& known = id.second;
  if (known.change) {
    retry_later(
        id, [this, request, replaces, done] { init(request, replaces, done); }, done);
    return;
  }
  InitStep step = InitStep::kNewProducerId;
  if (known.record.producer_id == kNoProducerId) {
    known.partition = static_cast<std::int32_t>(*state - logs_.data());
  } else {
    const Result<InitStep> decided = decide_init(known.record, known.replaced, request.expected);
    if (!decided.ok()) {
      done(decided.error());
      return;
    }
    step = *decided;
  }
  switch (step) {
    case InitStep::kRepeat:
      done(identity_of(known.record));
      break;
    case InitStep::kAbortFirst:
      init_after_abort(id, request, replaces, done);
      break;
    case InitStep::kNextEpoch:
      init_next_epoch(id, request, replaces, done);
      break;
    case InitStep::kNewProducerId:
      init_new_id(id, request, replaces, done);
      break;
  }
}

void CoordinatorCore::init_next_epoch(NamedId& id, const InitRequest& request,
                                      ProducerEpoch replaces,
                                      const Answer<ProducerIdentity>& done) {
  check_collisions(id, open_logs(), [this, &id, request, replaces, done](const Status& status) {
    if (!running_) return done(status.error());
    if (!status.ok()) return init_new_id(id, request, replaces, done);
    const auto epoch = static_cast<ProducerEpoch>(id.second.record.producer_epoch + 1);
    begin_change(id);
    take_over(id, {id.second.record.producer_id, epoch}, request, replaces, done);
  });
}

void CoordinatorCore::init_new_id(NamedId& id, const InitRequest& request, ProducerEpoch replaces,
                                  const Answer<ProducerIdentity>& done) {
  begin_change(id);
  ids_.next([this, &id, request, replaces, done](const Result<ProducerId>& next) {
    if (next.ok()) {
      take_over(id, {*next, 0}, request, replaces, done);
      return;
    }
    done(next.error());
    end_change(id);
  });
}

void CoordinatorCore::init_after_abort(NamedId& id, const InitRequest& request,
                                       ProducerEpoch replaces,
                                       const Answer<ProducerIdentity>& done) {
  fence_and_abort(id, [this, &id, request, replaces, done](const Status& decided) {
    if (!decided.ok()) {
      done(decided.error());
      return;
    }
    // Who was the producer until now is so still when the abort is complete: the fence was for it.
    InitRequest again = request;
    if (again.expected) again.expected = identity_of(id.second.record);
    retry_later(
        id, [this, again, replaces, done] { init(again, replaces, done); }, done);
  });
}

void CoordinatorCore::take_over(NamedId& id, const ProducerIdentity& next,
                                const InitRequest& request, ProducerEpoch replaces,
                                const Answer<ProducerIdentity>& done) {
  TxnLogValue value = initialised(id.second.record, next, request.timeout_ms, now_ms());
  value.defers_sync = request.defers_sync;
  store_record(id, value, [this, &id, next, replaces, done](const Status& stored) {
    if (stored.ok()) {
      id.second.replaced = replaces;
      done(next);
    } else {
      done(stored.error());
    }
    end_change(id);
  });
}

void CoordinatorCore::add_partitions(const TransactionalProducer& producer,
                                     const std::vector<TopicPartition>& partitions,
                                     const Done& done, AppendSync sync) {
  const Result<NamedId*> found =
      find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!found.ok()) {
    done(found.status());
    return;
  }
  NamedId& id = **found;
  KnownId& known = id.second;
  if (known.change) {
    retry_later(
        id,
        [this, producer, partitions, done, sync] {
          add_partitions(producer, partitions, done, sync);
        },
        done);
    return;
  }
  if (const Status current = check_producer(known.record, producer); !current.ok())
    return done(current);
  Logs joining;
  for (const TopicPartition& partition : partitions) {
    const StoreCore::Presence log = store_.find(partition);
    if (!log.exists) {
      return done(
          make_error(ErrorCode::kNotFound, "partition does not exist").at(to_string(partition)));
    }
    if (log.open != nullptr && !has_partition(known.record, partition)) joining.push_back(log.open);
  }
  const int version = producer.transaction_version;
  check_collisions(id, joining, [this, &id, version, partitions, done, sync](const Status& status) {
    if (!status.ok()) return done(status);
    store_partitions(id, version, partitions, done, sync);
  });
}

/// REQUIRES: no change; the producer and the partitions have been checked.
void CoordinatorCore::store_partitions(NamedId& id, int transaction_version,
                                       const std::vector<TopicPartition>& partitions,
                                       const Done& done, AppendSync sync) {
  const KnownId& known = id.second;
  if (!may_defer_sync(known.record)) sync = AppendSync::kNow;
  const bool added = known.record.state == TransactionState::kOngoing &&
                     has_partitions(known.record, partitions) &&
                     (sync == AppendSync::kDeferred || !known.unsynced);
  if (partitions.empty() || added) return done({});
  begin_change(id);
  store_record(
      id, with_partitions(known.record, partitions, transaction_version, now_ms()),
      [this, &id, done](const Status& stored) {
        done(stored);
        end_change(id);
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
                                  const Answer<TopicPartition>& done, AppendSync sync) {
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

/// First the guard, then the question: a marker that comes between the two takes the guard away,
/// and so the batch that is late is refused.
void CoordinatorCore::begin_write(const TransactionalProducer& producer,
                                  const TopicPartition& partition, Sequence first_sequence,
                                  const Answer<VerificationToken>& done) {
  const Result<NamedId*> id = find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping);
  if (!id.ok()) {
    done(id.error());
    return;
  }
  if ((*id)->second.change) {
    retry_later(
        **id,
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
  const Done answer = [found, done](const Status& status) {
    done(status.ok() ? found->guard : status.error());
  };
  consult(**id, {log}, start, [this, &named = **id, producer, log, found, answer](Status status) {
    if (status.ok() && producer.identity == identity_of(named.second.record))
      status = check_collision(named, *log, found->known);
    if (!status.ok() || !found->guard.ok() || *found->guard == 0) return answer(status);
    confirm_write(named, producer, log->name(), answer);
  });
}

/// Version 1 producers add their partitions themselves. For version 2, the first write does.
void CoordinatorCore::confirm_write(NamedId& id, const TransactionalProducer& producer,
                                    const TopicPartition& partition, const Done& done) {
  if (producer.transaction_version == 1) return done(verify(producer, {partition}));
  const Status current = check_producer(id.second.record, producer);
  if (!current.ok()) return done(current);
  store_partitions(id, producer.transaction_version, {partition}, done, AppendSync::kNow);
}

/// Looks at what is durable, also while a change is on its way: the guard of the log has the last
/// word.
Status CoordinatorCore::verify(const TransactionalProducer& producer,
                               const std::vector<TopicPartition>& partitions) {
  ONCELOG_TRY_ASSIGN(const NamedId* const id,
                     find(producer.transactional_id, ErrorCode::kInvalidProducerIdMapping));
  const TxnLogValue& record = id->second.record;
  ONCELOG_TRY(check_producer(record, producer));
  if (is_prepared(record.state)) {
    return make_error(ErrorCode::kConcurrentTransactions, "the transaction is still completing");
  }
  if (record.state == TransactionState::kOngoing && has_partitions(record, partitions)) return {};
  return make_error(ErrorCode::kTransactionAbortable,
                    "a partition was not added to the transaction");
}

Result<TransactionInfo> CoordinatorCore::describe(const std::string& transactional_id) {
  ONCELOG_TRY_ASSIGN(const NamedId* const id,
                     find(transactional_id, ErrorCode::kTransactionalIdNotFound));
  if (id->second.record.producer_id != kNoProducerId) return info_of(*id);
  return make_error(ErrorCode::kTransactionalIdNotFound,
                    "the transactional id is still being initialized");
}

Result<std::vector<TransactionInfo>> CoordinatorCore::list() const {
  ONCELOG_TRY(check_running());
  std::vector<TransactionInfo> all;
  for (const StateLog& state : logs_) {
    for (const NamedId& id : state.ids) {
      if (id.second.record.producer_id != kNoProducerId) all.push_back(info_of(id));
    }
  }
  std::sort(all.begin(), all.end(), [](const TransactionInfo& a, const TransactionInfo& b) {
    return a.transactional_id < b.transactional_id;
  });
  return all;
}

}  // namespace oncelog
