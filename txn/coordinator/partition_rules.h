// Compares the record of a transactional id with a partition's producer state, without any I/O.
//
// The two disagree if the partition was imported from another cluster, or if a power loss kept a
// batch but not the record that added its partition. See
// docs/reference/transactions.md#crash-safety.
#pragma once

#include <span>

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "index/producer_table.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

/// A copy of a partition's state for one producer id.
struct PartitionProducer {
  ProducerIdentity identity;
  CoordinatorEpoch coordinator_epoch = kNoCoordinatorEpoch;
  bool has_open_txn = false;
  bool has_batches = false;
};

/// For an unknown id, returns a value with no identity and no state.
PartitionProducer find_producer(const ProducerTable& producers, ProducerId id);

/// Whether the id's producer may write to a partition before the record that adds it is durable.
/// Never with an id in Kafka's range, whose batches could be confused with imported ones.
bool may_defer_sync(const TxnLogValue& record);

/// For a record loaded at startup: adds the transaction that may have been open to `interrupted`.
void note_interruption(TxnLogValue& record);

/// Whether `known` has one of a record's `interrupted` transactions open.
bool has_interrupted_txn(std::span<const ProducerIdentity> interrupted,
                         const PartitionProducer& known);

/// Whether the partition has state for the record's producer id that this coordinator cannot have
/// caused. REQUIRES: `record` is not prepared.
bool is_foreign_producer(const TxnLogValue& record, CoordinatorEpoch coordinator_epoch,
                         const TopicPartition& partition, const PartitionProducer& known);

/// Whether a `Producer` was the last to initialize the id. False if that is unknown.
bool has_library_producer(const TxnLogValue& record);

}  // namespace oncelog
