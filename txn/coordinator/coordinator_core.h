// The implementation of `TransactionCoordinator`.
//
// A request is checked against transaction_rules.h, stored as a record in the transaction log, and
// acknowledged when that record is durable. Ending a transaction stores the decision in this way,
// then writes a marker to every partition, and then stores the completion record.
//
// INVARIANTS
//   T1  The in-memory state of a transactional id is its last written record. Only the completion
//       record and an addition of partitions can take effect before they are durable
//       (docs/transactions.md#crash-safety).
//   T2  No marker is durable or visible before the decision is durable, and all markers are durable
//       before the completion record is written.
//   T3  An id has one change in progress at a time. Other requests wait, and are retried in order.
//   T4  No work starts after `stop`, so the next coordinator loads everything that this one wrote.
// THREADS  the control shard's driver. It reaches the logs by message.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/transaction_coordinator.h"

#include "txn/coordinator/coordinator_state.h"
#include "txn/coordinator/decision_writer.h"
#include "txn/coordinator/partition_rules.h"
#include "txn/coordinator/producer_ids.h"
#include "txn/coordinator/transaction_rules.h"
#include "txn/log/shard_append.h"
#include "txn/store/store_core.h"

namespace oncelog {

class CoordinatorCore final : public StoreWatcher,
                              public std::enable_shared_from_this<CoordinatorCore> {
 public:
  template <class T>
  using Callback = std::function<void(Result<T>)>;

  static CoordinatorCore& of(const TransactionCoordinator& handle) { return *handle.core_; }

  /// `store` must outlive this object.
  CoordinatorCore(StoreCore& store, const CoordinatorOptions& options);

  /// Takes the loaded state, completes decided transactions and aborts those that timed out. Calls
  /// `done` when each of them is complete or blocked.
  void start(LoadedState state, const Done& done);
  /// Fails the waiting requests, and calls `done` once no write or sync is in flight.
  void stop(Done done);
  /// REQUIRES: `stop` has completed.
  const std::vector<StateLog>& logs() const { return logs_; }

  // Each calls `done` once, perhaps before it returns.
  /// With kDeferred, the new producer may pass kDeferred to `add_partitions`.
  void init_producer(const InitProducer& request, const Callback<ProducerIdentity>& done,
                     AppendSync additions = AppendSync::kNow);
  /// After kDeferred, the producer must add all its partitions with kNow before it commits.
  void add_partitions(const TransactionalProducer& producer,
                      const std::vector<TopicPartition>& partitions, const Done& done,
                      AppendSync sync = AppendSync::kNow);
  void add_offsets(const TransactionalProducer& producer, const std::string& group,
                   const Callback<TopicPartition>& done, AppendSync sync = AppendSync::kNow);
  void begin_write(const TransactionalProducer& producer, const TopicPartition& partition,
                   Sequence first_sequence, const Callback<VerificationToken>& done);
  Status verify(const TransactionalProducer& producer,
                const std::vector<TopicPartition>& partitions);
  void end(const TransactionalProducer& producer, const EndTransaction& how,
           const Callback<TransactionEnd>& done,
           const std::shared_ptr<UnsyncedCommit>& unsynced = nullptr);
  void force_abort(const std::string& transactional_id, const Done& done);
  Result<TransactionInfo> describe(const std::string& transactional_id);
  Result<std::vector<TransactionInfo>> list() const;
  /// The partitions whose markers the id's decided transaction still needs, and that are not open.
  std::vector<TopicPartition> closed_partitions(const std::string& transactional_id);
  void abort_timed_out(const Callback<std::size_t>& done);
  void expire_idle(const Callback<std::size_t>& done);
  /// Whether the partition is known to be deleted, rather than in a missing data directory.
  bool is_deleted(const TopicPartition& name) const;
  void forget_absent(const std::string& topic);

  void on_log_opened(WatchedLog opened) override;
  void on_log_deleted(const TopicPartition& name) override;
  void on_tick() override;
  void wait_for_end(Done done) override;

 private:
  using Then = std::function<void(const Status&)>;
  using Logs = std::vector<std::shared_ptr<LogCore>>;
  class Pass;  // one sweep over all transactional ids, for timeouts or expiry
  struct InitRequest : InitProducer {
    bool defers_sync = false;
  };
  /// An interrupted transaction that is open in a partition.
  struct Orphan {
    std::string transactional_id;
    ProducerId producer_id = kNoProducerId;
    TopicPartition partition;
  };

  // coordinator_core.cc
  Status check_running() const;
  void finish_stop();
  Result<StateLog*> log_of(const std::string& transactional_id);
  Result<TxnMetadata*> find(const std::string& transactional_id, ErrorCode when_unknown);
  void begin_change(TxnMetadata& txn);
  void end_change(TxnMetadata& txn);
  void wait(TxnMetadata& txn, Change::Waiter waiter);
  /// Runs `again` when the id's change has ended. If it cannot end now, passes the error to `done`.
  template <class AnyDone>
  void retry_later(TxnMetadata& txn, std::function<void()> again, const AnyDone& done) {
    wait(txn, [again = std::move(again), done](const Status& ended) {
      if (ended.ok()) {
        again();
      } else {
        done(ended.error());
      }
    });
  }
  Then track(Then then);
  void run_on_logs(TxnMetadata& txn, const Logs& logs,
                   std::function<void(LogCore&, std::size_t)> visit, Then then);
  Then track_append(StateLog& state, Then then);
  Buffer encode_record(const TxnMetadata& txn, const TxnLogValue& value) const;
  void append_state(StateLog& state, Buffer bytes, Then then, AppendSync sync = AppendSync::kNow);
  void store_record(TxnMetadata& txn, const TxnLogValue& value, const Then& then,
                    AppendSync sync = AppendSync::kNow);
  void store_record_before(TxnMetadata& txn, const TxnLogValue& value,
                           const std::shared_ptr<LogCore>& log, const Then& then);
  CoordinatorEpoch coordinator_epoch(const TxnMetadata& txn) const;
  std::vector<std::shared_ptr<LogCore>> open_logs() const;
  void save_producer_ids(ProducerId end, const Then& then);
  TimestampMs now_ms() const { return store_.clock().wall_ms(); }
  // coordinator_requests.cc
  Result<std::int32_t> offsets_partition_count();
  Status check_collision(const TxnMetadata& txn, const LogCore& log,
                         const PartitionProducer& known) const;
  void check_collisions(TxnMetadata& txn, const Logs& logs, const Then& then);
  void store_partitions(TxnMetadata& txn, int transaction_version,
                        const std::vector<TopicPartition>& partitions, const Done& done,
                        AppendSync sync);
  void confirm_write(TxnMetadata& txn, const TransactionalProducer& producer,
                     const std::shared_ptr<LogCore>& log, const Done& done);
  void init_next_epoch(TxnMetadata& txn, const InitRequest& request, ProducerEpoch replaces,
                       const Callback<ProducerIdentity>& done);
  void init_new_id(TxnMetadata& txn, const InitRequest& request, ProducerEpoch replaces,
                   const Callback<ProducerIdentity>& done);
  void init(const InitRequest& request, ProducerEpoch replaces,
            const Callback<ProducerIdentity>& done);
  void init_after_abort(TxnMetadata& txn, const InitRequest& request, ProducerEpoch replaces,
                        const Callback<ProducerIdentity>& done);
  void store_identity(TxnMetadata& txn, const ProducerIdentity& next, const InitRequest& request,
                      ProducerEpoch replaces, const Callback<ProducerIdentity>& done);
  // coordinator_end.cc
  void sync_written_logs(const TxnMetadata& txn, const Then& then);
  void fence_and_abort(TxnMetadata& txn, const Then& decided);
  void begin_decision(TxnMetadata& txn, const Decision& decision, const Then& decided);
  void make_decision(TxnMetadata& txn, const Decision& decision, const Then& decided);
  void decide(TxnMetadata& txn, const Decision& decision, const Then& decided);
  Logs logs_on_one_shard(const TxnMetadata& txn) const;
  MarkerRequest marker_of(const TxnMetadata& txn, const TxnLogValue& record) const;
  void complete(TxnMetadata& txn);
  void send_marker(TxnMetadata& txn, const TopicPartition& partition);
  void on_markers_done(TxnMetadata& txn);
  Error blocked_error(const TxnMetadata& txn) const;
  void block(TxnMetadata& txn);
  void try_blocked(const std::function<bool(const Change&)>& which);
  // coordinator_passes.cc
  void complete_decided(const std::shared_ptr<Pass>& pass);
  void inspect_logs();
  void resolve_orphans(const std::shared_ptr<Pass>& pass);
  void resolve_orphan(const Orphan& orphan, const Then& resolved);
  void abort_timed_out(StateLog& state, const std::shared_ptr<Pass>& pass);
  void expire_idle(StateLog& state, const std::shared_ptr<Pass>& pass);
  void append_tombstones(StateLog& state, Buffer tombstones, const std::vector<TxnMetadata*>& txns,
                         const std::shared_ptr<Pass>& pass);

  StoreCore& store_;
  const CoordinatorOptions options_;
  bool running_ = false;
  std::int32_t offsets_partitions_ = 0;  // cached by `offsets_partition_count`
  std::vector<StateLog> logs_;           // by partition; never resized after `start`
  ProducerIds producer_ids_;
  std::map<TopicPartition, std::weak_ptr<LogCore>> seen_logs_;
  std::set<TopicPartition> absent_logs_{options_.absent_partitions.begin(),
                                        options_.absent_partitions.end()};
  std::set<TopicPartition> deleted_logs_;  // kept only while a data directory cannot be read
  std::vector<WatchedLog> uninspected_;    // until `start`
  std::vector<Orphan> orphans_;            // unresolved, and not being resolved
  std::vector<TxnMetadata*> blocked_;      // the ids with `Change::blocked` set
  std::size_t in_flight_ = 0;              // operations counted by `track`
  std::vector<Done> stop_callbacks_;
  std::size_t next_checked_ = 0;  // selects the log that `on_tick` checks next
  std::int64_t next_check_ns_ = 0;
};

}  // namespace oncelog
