// A check for each kind of store in the archives. Paths are relative to the working directory.
//
// A check returns the error of a call that fails, and reports a wrong value to GoogleTest. Those
// that extend a store check it again after a restart.
#pragma once

#include <string>
#include <vector>

#include "oncelog/store.h"

namespace oncelog::compat {

/// "offset:key=value " for each committed record of a log, with "null" for a missing key or value.
Result<std::string> committed_records(const Log& log);

/// orders-0 has 21 transactions of one producer. The even ones are committed, the odd ones aborted,
/// and the last is open.
Status check_open_transaction(const std::string& data_dir);

/// orders-0 has batches of the producers 7 and 8. Only the sidecar shows that 7 has expired, so
/// an open that replays its batches remembers it.
Status check_expired_producer(const std::string& data_dir, const std::string& expected_records,
                              const std::vector<ProducerId>& expected_producers);

struct PartitionedStore {
  std::vector<std::string> data_dirs;
  std::string records = "0:k=v 4:k=v ";  ///< of each partition
  bool has_settings = true;              ///< retention.ms=-1 is stored
};
/// The four partitions of orders have three transactions of the id "p". The second is aborted.
Status check_partitions(const PartitionedStore& expected);

/// history-0 is tiered, and its first records are only in the folder `<data_dir>-bucket`. orders-0
/// has 12 batches of an idempotent producer, whose last `retries` are known as duplicates. The
/// store has a reserve.
Status check_tiered_store(const std::string& data_dir, int retries);

struct PreparedStore {
  std::string data_dir;
  CommitStrategy commit = CommitStrategy::kSharedJournal;
  bool is_closed = false;  ///< otherwise left by a power loss
  bool is_member = false;  ///< has the options of a cluster member
};
/// Checks these logs, and completes their prepared transactions:
///
///   orders-0             leader epochs, aborted transactions in sealed segments, a truncation, and
///                        two prepared transactions, of which one has no saved token
///   payments-0           a raised log start offset, and the transaction of `<data_dir>.token`
///   accounts-0           aborted transactions before and after a compaction, and a tombstone
///   __consumer_offsets-0 a KIP-848 group, and offsets with a topic id, one of them prepared
Status check_prepared_store(const PreparedStore& kind);

/// A job has copied orders to invoices. Both have a stored, unlimited retention.
Status check_copying_job(const std::string& data_dir);

/// A job has copied orders to invoices, which is partitioned by customer. Also checks a new backup.
Status check_keyed_job(const std::string& data_dir);

/// The store has small transactions, a stored start, a provisional start, a group's partition
/// count, and an operator's retention that differs from the listed one.
Status check_subscribed_job(const std::string& data_dir);

/// The table "counts" has an erased key and an uncommitted change. The consumed records of jobs are
/// deleted, and orders has an idempotent producer.
Status check_counting_job(const std::string& data_dir);

/// Opens the table of such a store.
Status open_counts(const std::string& data_dir);

}  // namespace oncelog::compat
