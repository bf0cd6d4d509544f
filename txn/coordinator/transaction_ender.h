// Decides and completes the transactions of one partition of the transaction log.
//
// THREADS  the control shard's driver. Each `done` is called once, perhaps before the call returns.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/state_writer.h"
#include "txn/coordinator/transaction_rules.h"
#include "txn/coordinator/transaction_table.h"

namespace oncelog {

class TransactionEnder {
 public:
  TransactionEnder(const CoordinatorContext& context, TransactionTable& table, StateWriter& writer)
      : context_(context), table_(table), writer_(writer) {}

  void end(const TransactionalProducer& producer, const EndTransaction& how,
           const ResultCallback<TransactionEnd>& done,
           const std::shared_ptr<UnsyncedCommit>& unsynced,
           const std::shared_ptr<CommitReceipt>& receipt = nullptr);
  void force_abort(const std::string& transactional_id, const Done& done);
  /// Aborts the open transaction without a request from its producer, and fences that producer.
  void fence_and_abort(TxnMetadata& txn, const Then& decided);
  /// `decided` runs when the decision is committed. REQUIRES: no change is in progress.
  void begin_decision(TxnMetadata& txn, const Decision& decision, const Then& decided);
  /// Sends the missing markers. REQUIRES: the id is prepared, and its change has no write in
  /// flight.
  void complete(TxnMetadata& txn);
  /// Tries again to complete the blocked transactions, or only those that wait for `partition`.
  void retry_blocked(const TopicPartition* partition = nullptr);

 private:
  void sync_written_logs(const TxnMetadata& txn, const Then& then);
  void make_decision(TxnMetadata& txn, const Decision& decision, Then unbounded);
  void decide(TxnMetadata& txn, const Decision& decision, Then decided);
  LogCores logs_on_one_shard(const TxnMetadata& txn) const;
  MarkerRequest marker_of(const TxnLogValue& record, const Change& change) const;
  void repeat_decision(TxnMetadata& txn);
  void on_markers_done(TxnMetadata& txn);
  Error blocked_error(const TxnMetadata& txn) const;
  void block(TxnMetadata& txn);

  const CoordinatorContext& context_;
  TransactionTable& table_;
  StateWriter& writer_;
  std::vector<TxnMetadata*> blocked_;  // the ids with `Change::blocked` set
};

}  // namespace oncelog
