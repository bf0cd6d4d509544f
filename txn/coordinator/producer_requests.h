// The requests that precede a producer's writes, for one partition of the transaction log:
// InitProducerId, adding partitions, and verification.
//
// THREADS  the control shard's driver. Each `done` is called once, perhaps before the call returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/coordinator/state_writer.h"
#include "txn/coordinator/transaction_ender.h"
#include "txn/coordinator/transaction_table.h"

namespace oncelog {

/// The options of `Producer` that Kafka's InitProducerId request lacks.
struct ProducerMode {
  bool defers_sync = false;  ///< the new producer may pass kDeferred to `add_partitions`
  bool two_phase = false;
  bool keeps_prepared = false;
  bool is_library = false;  ///< the caller is a `Producer`
};

struct InitRequest {
  std::string transactional_id;
  std::int32_t timeout_ms = 0;
  std::optional<ProducerIdentity> expected = {};
  ProducerEpoch replaces = kNoProducerEpoch;  ///< the epoch that the caller first expected, if any
  ProducerMode mode = {};
};

/// A transactional batch that is about to be appended.
struct WriteToVerify {
  TopicPartition partition;
  ProducerIdentity identity = {};
  Sequence first_sequence = kNoSequence;
  Result<VerificationToken> guard = VerificationToken{0};  ///< the outcome of the verification
};

/// The transactional batches of one request.
struct WritesToVerify {
  std::string transactional_id;
  int transaction_version = 2;
  std::vector<WriteToVerify> writes = {};
};
using WritesVerified = std::function<void(const std::vector<WriteToVerify>&)>;

class ProducerRequests {
 public:
  using IdentityDone = ResultCallback<ProducerIdentity>;

  ProducerRequests(const CoordinatorContext& context, TransactionTable& table, StateWriter& writer,
                   TransactionEnder& ender)
      : context_(context), table_(table), writer_(writer), ender_(ender) {}

  void init(const InitRequest& request, const IdentityDone& done);
  void add_partitions(const TransactionalProducer& producer,
                      const std::vector<TopicPartition>& partitions, const Done& done,
                      AppendSync sync);
  /// As `add_partitions` for a new transaction, but changes only the record in memory. Returns
  /// false, and changes nothing, unless the transaction's decision can share the journal's next
  /// frame with entries of `entries_bytes`. See small_transaction.h.
  bool add_without_record(const TransactionalProducer& producer, const LogCores& logs,
                          const std::vector<TopicPartition>& partitions,
                          std::int64_t entries_bytes);
  /// Leaves only `kept` in the list of the producer's open transaction, if it has one, in memory.
  /// REQUIRES: the others have no batch of it, and the producer aborts next.
  void keep_partitions(const TransactionalProducer& producer,
                       const std::vector<TopicPartition>& kept);
  /// Sets the guard of each write. With version 2, one record adds all their partitions. The calls
  /// for one transactional id complete in order, also those without writes.
  void begin_writes(WritesToVerify request, WritesVerified done);
  /// REQUIRES: the transaction's batches are durable, and all its partitions were added.
  void prepare(const TransactionalProducer& producer, const Done& done);
  Status verify(const TransactionalProducer& producer,
                const std::vector<TopicPartition>& partitions);
  /// Runs `visit` on the shards of `logs`, and `then` on the control shard. Other requests for the
  /// id wait, so `then` finds the record unchanged. It gets an error if the table stops.
  /// REQUIRES: no change is in progress.
  void run_on_logs(TxnMetadata& txn, const LogCores& logs,
                   std::function<void(LogCore&, std::size_t)> visit, Then then);

 private:
  struct Verification;

  Status check_collision(const TxnMetadata& txn, const LogCore& log,
                         const PartitionProducer& known) const;
  void check_collisions(TxnMetadata& txn, const LogCores& logs, const Then& then);
  void init_next_epoch(TxnMetadata& txn, const InitRequest& request, const IdentityDone& done);
  void init_new_id(TxnMetadata& txn, const InitRequest& request, const IdentityDone& done);
  void init_after_abort(TxnMetadata& txn, const InitRequest& request, const IdentityDone& done);
  void store_identity(TxnMetadata& txn, const ProducerIdentity& next, const InitRequest& request,
                      const IdentityDone& done);
  void take_guards(const std::shared_ptr<Verification>& call);
  void confirm_writes(TxnMetadata& txn, const std::shared_ptr<Verification>& call);

  const CoordinatorContext& context_;
  TransactionTable& table_;
  StateWriter& writer_;
  TransactionEnder& ender_;
};

}  // namespace oncelog
