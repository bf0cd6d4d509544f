// The implementation of `Producer`: the steps that begin and end a transaction.
//
// INVARIANTS
//   A commit is decided only when all batches, offsets and the list of partitions are durable, or
//   precede the decision in its journal.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/producer.h"

#include "txn/client/client_transaction.h"
#include "txn/client/outgoing_records.h"
#include "txn/client/producer_session.h"
#include "txn/client/sent_input.h"
#include "txn/client/table_claim.h"
#include "txn/client/transaction_input.h"
#include "txn/client/transaction_writes.h"

namespace oncelog {

class ProducerCore {
 public:
  ProducerCore(Backend backend, ProducerOptions options);
  ProducerCore(const ProducerCore&) = delete;
  ProducerCore& operator=(const ProducerCore&) = delete;
  ~ProducerCore() = default;

  Status init();
  OutgoingRecords& records() { return records_; }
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

  // For tables and the C API.
  static ProducerCore& of(Producer& producer) { return *producer.core_; }
  const ProducerSession& session() const { return session_; }
  const ClientTransaction& transaction() const { return transaction_; }
  void add_table(std::shared_ptr<TableClaim> table) { tables_.push_back(std::move(table)); }

 private:
  StoreCore& store() const { return session_.store(); }
  CoordinatorCore& coordinator() const { return session_.coordinator(); }

  Status take_over();
  Status send_all_records();
  Status write_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);
  Status write_input_positions();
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
  TransactionWrites writes_{session_};
  ClientTransaction transaction_;
  OutgoingRecords records_{session_, writes_, transaction_};
  std::shared_ptr<TransactionInput> input_;  // after `begin_with`
  SentInputs sent_inputs_{writer_};          // after `send_offsets`
  bool has_input_positions_ = false;         // they are written to the transaction
  std::vector<std::shared_ptr<TableClaim>> tables_;
  PreparedToken committed_;
};

}  // namespace oncelog
