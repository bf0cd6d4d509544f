// The coordinator's rules.
#include "txn/coordinator/transaction_rules.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

/// Version 1 is stored as 0. A Java coordinator at `transaction.version` 0 cannot write any other
/// value back, so it would never complete a transaction that it takes over.
std::int16_t stored_version(int transaction_version) {
  return transaction_version >= 2 ? 2 : 0;
}

constexpr ProducerEpoch kLastEpoch = kProducerEpochMax + 1;  // used only by markers and fences

Error fenced(const TxnLogValue& record, const ProducerIdentity& caller) {
  return make_error(ErrorCode::kProducerFenced, "epoch " + std::to_string(caller.epoch) +
                                                    " of producer " + std::to_string(caller.id) +
                                                    " is not the current one, " +
                                                    std::to_string(record.producer_epoch));
}

bool is_taken_over(const TxnLogValue& record) {
  return record.is_in_doubt() && record.next_producer_id != kNoProducerId;
}

ProducerIdentity successor_of(const TxnLogValue& record) {
  return {record.next_producer_id, std::max<ProducerEpoch>(record.next_producer_epoch, 0)};
}

Error nothing_to_end(const TxnLogValue& record) {
  return make_error(ErrorCode::kInvalidTxnState,
                    "the transaction's state is " + std::string(to_string(record.state)));
}

/// Whether the caller ended the last transaction under version 2 but missed the response, and so
/// still uses its previous identity. Never true for a fenced producer.
bool missed_end_response(const TxnLogValue& record, const ProducerIdentity& caller) {
  if (record.client_transaction_version < 2 || !is_complete(record.state)) return false;
  if (caller.id == record.producer_id) {
    return record.producer_epoch == caller.epoch + 1 && record.producer_epoch <= kProducerEpochMax;
  }
  return caller.id == record.previous_producer_id && caller.epoch == kProducerEpochMax &&
         record.producer_epoch == 0;
}

const TxnLogValue::Topic* find_topic(const TxnLogValue& record, const std::string& name) {
  if (!record.topics) return nullptr;
  const auto found =
      std::find_if(record.topics->begin(), record.topics->end(),
                   [&](const TxnLogValue::Topic& topic) { return topic.name == name; });
  return found == record.topics->end() ? nullptr : &*found;
}

void add_partition(std::vector<TxnLogValue::Topic>& topics, const TopicPartition& partition) {
  const auto found =
      std::find_if(topics.begin(), topics.end(),
                   [&](const TxnLogValue::Topic& topic) { return topic.name == partition.topic; });
  if (found == topics.end()) {
    topics.push_back({partition.topic, {partition.partition}, {}});
  } else {
    found->partitions.push_back(partition.partition);
  }
}

}  // namespace

bool is_prepared(TransactionState state) {
  return state == TransactionState::kPrepareCommit || state == TransactionState::kPrepareAbort;
}

bool is_complete(TransactionState state) {
  return state == TransactionState::kCompleteCommit || state == TransactionState::kCompleteAbort;
}

bool has_partition(const TxnLogValue& record, const TopicPartition& partition) {
  const TxnLogValue::Topic* const topic = find_topic(record, partition.topic);
  return topic != nullptr && std::find(topic->partitions.begin(), topic->partitions.end(),
                                       partition.partition) != topic->partitions.end();
}

std::vector<TopicPartition> partitions_of(const TxnLogValue& record) {
  std::vector<TopicPartition> partitions;
  if (!record.topics) return partitions;
  for (const TxnLogValue::Topic& topic : *record.topics) {
    for (const std::int32_t partition : topic.partitions)
      partitions.push_back({topic.name, partition});
  }
  return partitions;
}

Result<InitStep> decide_init(const TxnLogValue& record, ProducerEpoch replaced,
                             const std::optional<ProducerIdentity>& expected) {
  ONCELOG_ASSERT(!is_prepared(record.state));
  if (expected && is_taken_over(record)) return fenced(record, *expected);
  if (!expected || *expected == identity_of(record)) {
    if (record.state == TransactionState::kOngoing) return InitStep::kAbortFirst;
    const bool exhausted = record.producer_epoch >= kProducerEpochMax;
    return exhausted ? InitStep::kNewProducerId : InitStep::kNextEpoch;
  }
  if (missed_end_response(record, *expected)) return InitStep::kRepeat;
  // A retry of the `init_producer` that replaced the caller's epoch, with no transaction since.
  const bool same_producer =
      expected->id == record.producer_id || expected->id == record.previous_producer_id;
  if (record.state == TransactionState::kEmpty && same_producer && replaced != kNoProducerEpoch &&
      expected->epoch == replaced) {
    return InitStep::kRepeat;
  }
  return fenced(record, *expected);
}

TxnLogValue initialised(const TxnLogValue& record, const ProducerIdentity& next,
                        std::int32_t timeout_ms, TimestampMs now_ms) {
  TxnLogValue value;
  value.producer_id = next.id;
  value.producer_epoch = next.epoch;
  value.timeout_ms = timeout_ms;
  value.state = TransactionState::kEmpty;
  value.last_update_ms = now_ms;
  if (next.id != record.producer_id) value.previous_producer_id = record.producer_id;
  value.client_transaction_version = record.client_transaction_version;
  value.unknown_fields = record.unknown_fields;
  value.interrupted = record.interrupted;
  value.prepared_token = record.prepared_token;
  value.committed_token = record.committed_token;
  return value;
}

Status check_producer(const TxnLogValue& record, const TransactionalProducer& producer) {
  if (producer.transaction_version != 1 && producer.transaction_version != 2) {
    return make_error(ErrorCode::kInvalidArgument, "transaction_version must be 1 or 2");
  }
  if (is_taken_over(record) && producer.identity == successor_of(record)) return {};
  const bool has_prepared = record.prepared_token.id != kNoProducerId;
  if (is_taken_over(record) || (has_prepared && producer.identity.id != record.producer_id)) {
    return make_error(ErrorCode::kProducerFenced, "producer " +
                                                      std::to_string(producer.identity.id) +
                                                      " no longer holds the transactional id");
  }
  if (producer.identity.id != record.producer_id) {
    return make_error(
        ErrorCode::kInvalidProducerIdMapping,
        "the transactional id does not belong to producer " + std::to_string(producer.identity.id));
  }
  if (producer.identity.epoch != record.producer_epoch) return fenced(record, producer.identity);
  return {};
}

Status check_writer(const TxnLogValue& record, const TransactionalProducer& producer) {
  ONCELOG_TRY(check_producer(record, producer));
  if (!record.is_in_doubt()) return {};
  return make_error(ErrorCode::kInvalidTxnState, "a prepared transaction accepts no more writes");
}

bool has_partitions(const TxnLogValue& record, const std::vector<TopicPartition>& partitions) {
  return std::all_of(partitions.begin(), partitions.end(), [&](const TopicPartition& partition) {
    return has_partition(record, partition);
  });
}

TxnLogValue with_partitions(const TxnLogValue& record,
                            const std::vector<TopicPartition>& partitions, int transaction_version,
                            TimestampMs now_ms) {
  ONCELOG_ASSERT(!is_prepared(record.state));
  TxnLogValue value = record;
  if (record.state != TransactionState::kOngoing) {
    value.state = TransactionState::kOngoing;
    value.topics.emplace();
    value.start_ms = now_ms;
  }
  for (const TopicPartition& partition : partitions) {
    if (!has_partition(value, partition)) add_partition(*value.topics, partition);
  }
  value.version = 1;
  value.last_update_ms = now_ms;
  value.client_transaction_version = stored_version(transaction_version);
  return value;
}

TxnLogValue in_doubt(const TxnLogValue& record, TimestampMs now_ms) {
  TxnLogValue value = with_partitions(record, {}, 2, now_ms);
  value.prepared_token = identity_of(record);
  std::erase(value.interrupted, identity_of(record));  // its partition list is complete
  return value;
}

Result<EndStep> decide_end(const TxnLogValue& record, const TransactionalProducer& producer,
                           bool commit) {
  ONCELOG_ASSERT(!is_prepared(record.state));
  const bool same_outcome = record.state == (commit ? TransactionState::kCompleteCommit
                                                    : TransactionState::kCompleteAbort);
  const bool bumps_epoch = producer.transaction_version >= 2;
  if (bumps_epoch && missed_end_response(record, producer.identity)) {
    if (same_outcome) return EndStep::kRepeat;
    return nothing_to_end(record);
  }
  ONCELOG_TRY(check_producer(record, producer));
  if (record.state == TransactionState::kOngoing) return EndStep::kDecide;
  if (bumps_epoch && !commit) return EndStep::kDecide;
  if (!bumps_epoch && same_outcome) return EndStep::kRepeat;
  return nothing_to_end(record);
}

bool needs_producer_id(const TxnLogValue& record, const Decision& decision) {
  return decision.transaction_version >= 2 && !decision.fences && !is_taken_over(record) &&
         record.producer_epoch >= kProducerEpochMax;
}

TxnLogValue prepared(const TxnLogValue& record, const Decision& decision, TimestampMs now_ms) {
  ONCELOG_ASSERT(!is_prepared(record.state));
  TxnLogValue value = record;
  if (record.state != TransactionState::kOngoing) {
    value.topics.emplace();
    value.start_ms = now_ms;
  }
  value.version = 1;
  value.state =
      decision.commit ? TransactionState::kPrepareCommit : TransactionState::kPrepareAbort;
  if (decision.commit) std::erase(value.interrupted, identity_of(record));
  const int raise = (decision.transaction_version >= 2 ? 1 : 0) + (decision.fences ? 1 : 0);
  value.producer_epoch =
      static_cast<ProducerEpoch>(std::min<int>(record.producer_epoch + raise, kLastEpoch));
  value.next_producer_id = decision.next_producer_id;
  value.next_producer_epoch = kNoProducerEpoch;
  if (is_taken_over(record) && !decision.fences) {
    value.next_producer_id = record.next_producer_id;
    value.next_producer_epoch = static_cast<ProducerEpoch>(successor_of(record).epoch + 1);
  }
  if (decision.commit && record.is_in_doubt()) value.committed_token = record.prepared_token;
  value.last_update_ms = now_ms;
  value.client_transaction_version = stored_version(decision.transaction_version);
  return value;
}

TxnLogValue completed(const TxnLogValue& record, TimestampMs now_ms) {
  ONCELOG_ASSERT(is_prepared(record.state));
  TxnLogValue value = record;
  value.state = record.state == TransactionState::kPrepareCommit ? TransactionState::kCompleteCommit
                                                                 : TransactionState::kCompleteAbort;
  value.topics.emplace();
  value.last_update_ms = now_ms;
  if (record.next_producer_id != kNoProducerId) {
    value.previous_producer_id = record.producer_id;
    value.producer_id = record.next_producer_id;
    value.producer_epoch = successor_of(record).epoch;
    value.next_producer_epoch = kNoProducerEpoch;
    value.next_producer_id = kNoProducerId;
  }
  return value;
}

ProducerIdentity next_identity(const TxnLogValue& record) {
  ONCELOG_ASSERT(is_prepared(record.state));
  if (record.next_producer_id != kNoProducerId) return successor_of(record);
  return identity_of(record);
}

bool is_timed_out(const TxnLogValue& record, TimestampMs now_ms) {
  if (record.timeout_ms == kTwoPhaseTimeoutMs) return false;
  return record.state == TransactionState::kOngoing && record.start_ms < now_ms - record.timeout_ms;
}

bool can_expire(const TxnLogValue& record) {
  if (record.committed_token.id != kNoProducerId) return false;
  return record.state == TransactionState::kEmpty || is_complete(record.state);
}

bool is_idle(const TxnLogValue& record, std::int64_t expiration_ms, TimestampMs now_ms) {
  return can_expire(record) && record.last_update_ms <= now_ms - expiration_ms;
}

}  // namespace oncelog
