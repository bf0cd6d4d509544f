// The implementation of `Producer`: the order of its calls, and the states of a transaction.
//
// INVARIANTS
//   Only first attempts overlap. A partition's batches are retried one at a time and in order, so a
//   retry is the last batch that the log can have, which it recognizes after any crash.
//   No batch is in flight while `ProducerOptions::reopen` can run.
//   Callbacks run only while no batch is in flight, so they may call the producer.
//   A batch that was reported as failed may still be stored. The partition's next batch therefore
//   has another producer id, or belongs to another transaction.
//   A commit is decided only when all batches, offsets and the list of partitions are durable, or
//   precede the decision in its journal.
#pragma once

#include <exception>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/producer.h"

#include "txn/client/batch_sender.h"
#include "txn/client/partitioner.h"
#include "txn/client/producer_session.h"
#include "txn/client/record_accumulator.h"
#include "txn/client/sent_input.h"
#include "txn/client/table_claim.h"
#include "txn/client/transaction_input.h"
#include "txn/client/transaction_writes.h"
#include "txn/client/unsent_records.h"

namespace oncelog {

class ProducerCore {
 public:
  ProducerCore(Backend backend, ProducerOptions options);
  ProducerCore(const ProducerCore&) = delete;
  ProducerCore& operator=(const ProducerCore&) = delete;
  ~ProducerCore() = default;

  Status init();
  Status send(const TopicPartition& name, const RecordInput& record, DeliveryCallback done);
  Status send_to(std::string_view topic, const RecordInput& record, DeliveryCallback done);
  Status flush();
  Status begin();
  Status begin_with(Consumer& consumer);
  Status send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);
  Status commit();
  Status abort();
  Result<PreparedToken> prepare();
  Status complete(const PreparedToken& token);
  /// Call before the destructor, while callbacks can still use the producer.
  void abandon();
  const ProducerIdentity& identity() const { return session_.identity(); }

  // For tables.
  static ProducerCore& of(Producer& producer) { return *producer.core_; }
  const ProducerSession& session() const { return session_; }
  bool in_transaction() const { return in_transaction_; }
  Status check_can_open_table() const;
  /// Fails if the transaction has failed, or may have ended without this producer's knowledge.
  Status check_outcome_known() const;
  void add_table(std::shared_ptr<TableClaim> table) { tables_.push_back(std::move(table)); }

 private:
  using Partition = RecordAccumulator::Partition;

  StoreCore& store() const { return session_.store(); }
  CoordinatorCore& coordinator() const { return session_.coordinator(); }

  Result<ProducerIdentity> new_identity();
  Status take_over();
  Status check_transaction() const;
  Result<Partition*> partition_of(const TopicPartition& name);
  Result<Partition*> make_room(const TopicPartition& name, const RecordInput& record);
  Status send_added(Partition& partition);
  void count_unsent();
  Status take_error();
  Status send_batches(const std::vector<Partition*>& partitions);
  Status send_due(Partition& last);
  void send_full(Partition& partition);
  void deliver(std::vector<PendingBatch> batches);
  Status send_all_records();
  Status check_can_begin() const;
  Status write_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);
  Status write_input_positions();
  std::vector<PendingBatch> discard_batches(const Error& why);
  Status sync();
  bool is_small_and_unsent() const;
  bool commit_in_one_message(std::vector<PendingBatch>& batches);
  void continue_after(const SmallTransaction& transaction, std::vector<PendingBatch>& batches,
                      const std::optional<OffsetsAppend>& offsets);
  Result<bool> commit_unsynced();
  Status try_commit();
  Status try_end(bool commit, const std::shared_ptr<UnsyncedCommit>& unsynced = nullptr);
  Status end(bool commit);
  void on_ended(bool commit);

  const CommitWatchers::Writer writer_ = CommitWatchers::new_writer();
  ProducerSession session_;
  Partitioner partitioner_{session_.options().batch_bytes};
  RecordAccumulator accumulator_{session_.options()};
  TransactionWrites writes_{session_};
  BatchSender sender_{session_, writes_};
  UnsentRecords unsent_{session_};
  std::shared_ptr<TransactionInput> input_;  // after `begin_with`
  SentInputs sent_inputs_{writer_};          // after `send_offsets`
  bool has_input_positions_ = false;         // they are written to the transaction
  bool is_reporting_ = false;                // `deliver` is running callbacks
  bool in_transaction_ = false;
  bool may_be_decided_ = false;      // a commit without a sync was attempted
  bool is_commit_in_doubt_ = false;  // the coordinator was asked to commit, and did not refuse
  bool is_abort_in_doubt_ = false;
  std::optional<PreparedToken> prepared_;  // the coordinator may have stored this token
  std::vector<std::shared_ptr<TableClaim>> tables_;
  PreparedToken committed_;
  Status failure_;     // fails the transaction until `abort`
  Status send_error_;  // without transactions: the first failure that no call has returned yet
};

}  // namespace oncelog
