// Compares the record of a transactional id with a partition's producer state, without any I/O.
//
// The two disagree if the partition was imported from another cluster, or if a power loss kept a
// batch but not the record that added its partition. See docs/transactions.md.
#pragma once

#include "oncelog/record_batch.h"
#include "oncelog/types.h"

#include "index/producer_table.h"
#include "txn/records/txn_log_records.h"

namespace oncelog {

/// Whether the id's producer may write to a partition before the record that adds it is durable.
/// Never with an id in Kafka's range, whose batches could be confused with imported ones.
bool may_defer_sync(const TxnLogValue& record);

/// For a record loaded at startup: adds the transaction that may have been open to `interrupted`.
void note_interruption(TxnLogValue& record);

/// Whether `known`, which may be null, has one of the record's interrupted transactions open.
bool has_interrupted_txn(const TxnLogValue& record, const KnownProducer* known);

/// Whether the partition has state for the record's producer id that this coordinator cannot have
/// caused. REQUIRES: not prepared.
bool is_foreign_producer(const TxnLogValue& record, CoordinatorEpoch coordinator_epoch,
                         const TopicPartition& partition, const KnownProducer& known);

}  // namespace oncelog
