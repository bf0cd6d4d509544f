// A producer's records, from `send` until their callbacks have run. Decides when a batch is sent,
// and which call returns its error.
//
// INVARIANTS
//   Only first attempts overlap. A partition's batches are retried one at a time and in order, so a
//   retry is the last batch that the log can have, which it recognizes after any crash.
//   No batch is in flight while `ProducerOptions::reopen` can run.
//   Callbacks run only while no batch is in flight, so they may call the producer.
//   A batch that was reported as failed may still be stored. The partition's next batch therefore
//   has another producer id, or belongs to another transaction.
// THREADS  one at a time.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "txn/client/batch_sender.h"
#include "txn/client/client_transaction.h"
#include "txn/client/partitioner.h"
#include "txn/client/producer_session.h"
#include "txn/client/record_accumulator.h"
#include "txn/client/transaction_writes.h"
#include "txn/client/unsent_records.h"

namespace oncelog {

class OutgoingRecords {
 public:
  /// All must outlive this object. A failed send sets `transaction.failure`.
  OutgoingRecords(ProducerSession& session, TransactionWrites& writes,
                  ClientTransaction& transaction)
      : session_(session), writes_(writes), transaction_(transaction) {}

  Status send(const TopicPartition& name, const RecordInput& record, DeliveryCallback done);
  Status send_to(std::string_view topic, const RecordInput& record, DeliveryCallback done);
  /// See try_send.h.
  bool try_send(const TopicPartition& name, const RecordInput& record);
  bool try_send_to(std::string_view topic, const RecordInput& record);
  /// Delivers the submitted and the open batches. Their callbacks may add further records.
  Status send_all() { return send_batches(accumulator_.open()); }
  /// Makes the transaction's delivered batches and offsets durable.
  Status sync();
  /// Returns the submitted and the open batches. Those that are not stored fail with `why`.
  std::vector<PendingBatch> discard_batches(const Error& why);
  /// For the producer's destructor: sends the records if there are no transactions, and reports
  /// those that are not stored.
  void abandon();
  /// Forgets the sequences of a transaction that has ended. REQUIRES: `empty`.
  void clear();

  bool empty() const { return accumulator_.open().empty() && !sender_.has_submitted(); }
  bool has_submitted() const { return sender_.has_submitted(); }
  const RecordAccumulator& accumulator() const { return accumulator_; }
  std::uint64_t count_recoveries() const { return sender_.count_recoveries(); }

  // For a commit that appends the batches itself.
  std::vector<PendingBatch> close_all() { return accumulator_.close(accumulator_.open()); }
  LogAppend prepare_append(PendingBatch& batch) const { return sender_.prepare_append(batch); }
  /// Blocks until these and the submitted batches are stored or have failed permanently, and then
  /// runs the callbacks.
  void deliver(std::vector<PendingBatch> batches);

 private:
  using Partition = RecordAccumulator::Partition;

  StoreCore& store() const { return session_.store(); }
  bool should_forget() const {
    return !session_.is_transactional() && accumulator_.should_forget();
  }

  std::int64_t linger_clock_ns() const;
  Partition* ready_partition(std::string_view topic, std::int32_t index, const RecordInput& record);
  bool add_if_ready(std::string_view topic, std::int32_t index, const RecordInput& record,
                    DeliveryCallback& done);
  Status send_unready(const TopicPartition& name, const RecordInput& record, DeliveryCallback done);
  void add(Partition& partition, const RecordInput& record, DeliveryCallback done);
  Result<Partition*> partition_of(const TopicPartition& name);
  Result<Partition*> make_room(const TopicPartition& name, const RecordInput& record);
  Status send_added(Partition& partition);
  void count_unsent();
  Status send_due(Partition& last);
  void send_full(Partition& partition);
  Status take_error();
  Status send_batches(const std::vector<Partition*>& partitions);

  ProducerSession& session_;
  TransactionWrites& writes_;
  ClientTransaction& transaction_;
  // Only a store's startup can find a log's directory missing.
  const std::vector<TopicPartition> lost_logs_ = store().lost_logs();
  Partitioner partitioner_{session_.options().batch_bytes};
  RecordAccumulator accumulator_{session_.options()};
  BatchSender sender_{session_, writes_};
  UnsentRecords unsent_{session_};
  bool is_reporting_ = false;  // `deliver` is running callbacks
  Status send_error_;  // without transactions: the first failure that no call has returned yet
};

}  // namespace oncelog
