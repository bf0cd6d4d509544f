// The implementation of `TransactionCoordinator`. It passes each request to the
// `PartitionCoordinator` of its transactional id, and owns what those share.
//
// A request is checked against transaction_rules.h, stored as a record in the transaction log, and
// acknowledged when that record is committed: durable, or in a cluster below the high watermark.
// Ending a transaction stores the decision in this way, then writes a marker to every partition,
// and then stores the completion record.
//
// INVARIANTS
//   T1  The in-memory state of a transactional id is its last committed record. Without
//       replication, the completion record and an addition of partitions can take effect before
//       they are durable (docs/reference/transactions.md#crash-safety).
//   T2  No marker is durable or visible before the decision is committed, and all markers are
//       committed before the completion record is written.
//   T3  An id has one change in progress at a time. Other requests wait, and are retried in order.
//   T4  No work starts after `stop` or `unload`, so the next coordinator loads everything that this
//       one wrote.
// THREADS  the control shard's driver. It reaches the logs by message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/atomic_call.h"
#include "txn/coordinator/atomic_ids.h"
#include "txn/coordinator/cluster_partitions.h"
#include "txn/coordinator/coordinator_context.h"
#include "txn/coordinator/local_partitions.h"
#include "txn/coordinator/orphans.h"
#include "txn/coordinator/partition_coordinator.h"
#include "txn/coordinator/producer_ids.h"
#include "txn/coordinator/small_transaction.h"
#include "txn/store/led_partitions.h"
#include "txn/store/store_core.h"

namespace oncelog {

class CoordinatorCore final : public StoreWatcher,
                              public std::enable_shared_from_this<CoordinatorCore> {
 public:
  static CoordinatorCore& of(const TransactionCoordinator& handle) { return *handle.core_; }

  /// `store` must outlive this object.
  CoordinatorCore(StoreCore& store, const CoordinatorOptions& options);

  /// Any thread.
  bool is_replicated() const { return cluster_ != nullptr; }
  /// Without replication: opens or creates every partition of the transaction log, and reads it.
  /// Blocks the thread that opens the coordinator.
  Status open_state_logs();
  /// The logs of `open_state_logs`. Any thread.
  const LogCores& state_logs() const { return state_logs_; }
  /// Completes decided transactions and aborts those that timed out. Calls `done` when each of them
  /// is complete or blocked.
  void start(const Done& done);
  /// Completes the atomic appends, then fails the waiting requests, and calls `done` once no write
  /// or sync is in flight.
  void stop(Done done);

  void load(const LedPartition& led, const Done& done);
  void unload(std::int32_t partition);
  void set_under_min_isr(std::int32_t partition, bool is_under);

  // Each calls `done` once, perhaps before it returns.
  void init_producer(const InitProducer& request, const ResultCallback<ProducerIdentity>& done,
                     const ProducerMode& mode = {});
  /// After kDeferred, the producer must add all its partitions with kNow before it commits.
  void add_partitions(const TransactionalProducer& producer,
                      const std::vector<TopicPartition>& partitions, const Done& done,
                      AppendSync sync = AppendSync::kNow);
  void add_offsets(const TransactionalProducer& producer, const std::string& group,
                   const ResultCallback<TopicPartition>& done, AppendSync sync = AppendSync::kNow);
  void begin_write(const TransactionalProducer& producer, const TopicPartition& partition,
                   Sequence first_sequence, const ResultCallback<VerificationToken>& done);
  void begin_writes(WritesToVerify request, WritesVerified done);
  Status verify(const TransactionalProducer& producer,
                const std::vector<TopicPartition>& partitions);
  void prepare(const TransactionalProducer& producer, const Done& done);
  void end(const TransactionalProducer& producer, const EndTransaction& how,
           const ResultCallback<TransactionEnd>& done,
           const std::shared_ptr<UnsyncedCommit>& unsynced = nullptr);
  void commit(SmallTransaction& transaction, Shard::Waiter& waiter);
  /// REQUIRES: there is no replication.
  void append_atomically(AtomicCall& call, AtomicCall::Reply reply) {
    call.start(context_, atomic_ids_, std::move(reply));
  }
  void force_abort(const std::string& transactional_id, const Done& done);
  Result<TxnMetadata*> find(const std::string& transactional_id) const;
  Result<TransactionInfo> describe(const std::string& transactional_id) const;
  void list(const ResultCallback<std::vector<TransactionInfo>>& done) const;
  Result<TransactionSummary> summarize() const;
  /// The partitions whose markers the id's decided transaction still needs, and that are not open.
  std::vector<TopicPartition> closed_partitions(const std::string& transactional_id);
  void abort_timed_out(const ResultCallback<std::size_t>& done);
  /// Aborts the undecided transactions of earlier `Producer`s, unless they are in doubt or their
  /// producer id is in `resuming`. Warns about those that cannot end yet, which `abort_timed_out`
  /// and the periodic work retry. REQUIRES: no producer has used this coordinator.
  void abort_abandoned(const std::vector<ProducerId>& resuming, const Done& done);
  void expire_idle(const ResultCallback<std::size_t>& done);
  bool is_deleted(const TopicPartition& name) const { return local_.is_deleted(name); }
  void forget_absent(const std::string& topic);

  void on_log_opened(WatchedLog opened) override;
  void on_log_deleted(const TopicPartition& name) override;
  void on_tick() override;
  std::int64_t count_prepared() const override;
  void wait_for_end(Done done) override;

 private:
  using Partition = std::shared_ptr<PartitionCoordinator>;

  Status check_running() const;
  std::vector<Partition> loaded() const { return led_->loaded<PartitionCoordinator>(); }
  Result<Partition> coordinator_of(const std::string& transactional_id) const;
  void next_producer_id(ResultCallback<ProducerId> done);
  void save_producer_ids(ProducerId end, const Then& then);
  Result<std::int32_t> offsets_partition_count();
  void warn_about_abandoned() const;
  void inspect_logs();
  void retry_blocked(const TopicPartition* partition = nullptr);

  StoreCore& store_;
  const CoordinatorOptions options_;
  PendingWork work_;
  LocalPartitions local_;
  const std::shared_ptr<ClusterPartitions> cluster_;  // null without replication
  const CoordinatorContext context_;
  const std::shared_ptr<LedPartitions> led_;
  const std::shared_ptr<CallDeadlines> deadlines_;  // of idempotent producers
  bool running_ = false;
  bool is_stopping_ = false;
  std::size_t next_checked_ = 0;  // selects the partition that `on_tick` checks next
  std::int64_t next_check_ns_ = 0;

  // Used only without replication.
  LogCores state_logs_;
  ProducerIds producer_ids_;
  Orphans orphans_;
  AtomicIds atomic_ids_;
  std::vector<WatchedLog> uninspected_;  // until `start`
  std::int32_t offsets_partitions_ = 0;  // cached by `offsets_partition_count`
};

}  // namespace oncelog
