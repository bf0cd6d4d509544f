// Rules for interrupted transactions and colliding producer ids.
#include "txn/coordinator/partition_rules.h"

#include <algorithm>
#include <cstddef>

#include "storage/base/assert.h"
#include "txn/coordinator/producer_ids.h"
#include "txn/coordinator/transaction_rules.h"

namespace oncelog {
namespace {

/// Older entries matter only to a log that has stayed closed for that many restarts.
constexpr std::size_t kInterruptedMax = 8;

ProducerIdentity writing_identity(const TxnLogValue& record) {
  return is_prepared(record.state) ? next_identity(record) : identity_of(record);
}

bool is_interrupted(const TxnLogValue& record, const ProducerIdentity& identity) {
  return std::ranges::find(record.interrupted, identity) != record.interrupted.end();
}

}  // namespace

PartitionProducer find_producer(const ProducerTable& producers, ProducerId id) {
  const KnownProducer* const known = producers.find(id);
  if (known == nullptr) return {};
  return {
      {id, known->epoch}, known->coordinator_epoch, known->has_open_txn(), known->has_batches()};
}

bool may_defer_sync(const TxnLogValue& record) {
  return record.defers_sync && writing_identity(record).id >= ProducerIds::kFirstId;
}

bool has_library_producer(const TxnLogValue& record) {
  // An older release keeps the flags for a version 1 producer, whose transactions share an epoch.
  if (record.state != TransactionState::kEmpty && record.client_transaction_version < 2)
    return false;
  return record.defers_sync || record.syncs_at_once;
}

void note_interruption(TxnLogValue& record) {
  if (record.is_in_doubt() || !has_library_producer(record)) return;
  if (!may_defer_sync(record) || is_interrupted(record, writing_identity(record))) return;
  if (record.interrupted.size() >= kInterruptedMax)
    record.interrupted.erase(record.interrupted.begin());
  record.interrupted.push_back(writing_identity(record));
}

bool has_interrupted_txn(std::span<const ProducerIdentity> interrupted,
                         const PartitionProducer& known) {
  return known.has_open_txn && std::ranges::find(interrupted, known.identity) != interrupted.end();
}

bool is_foreign_producer(const TxnLogValue& record, CoordinatorEpoch coordinator_epoch,
                         const TopicPartition& partition, const PartitionProducer& known) {
  ONCELOG_ASSERT(!is_prepared(record.state));
  if (has_partition(record, partition)) return false;
  if (known.identity.epoch > record.producer_epoch || known.coordinator_epoch > coordinator_epoch)
    return true;
  if (known.has_open_txn) return !has_interrupted_txn(record.interrupted, known);
  const bool epoch_is_unused =
      record.state == TransactionState::kEmpty ||
      (is_complete(record.state) && record.client_transaction_version >= 2);
  return epoch_is_unused && known.identity.epoch == record.producer_epoch && known.has_batches;
}

}  // namespace oncelog
