// The transaction coordinator as its shard sees it: everything behind `TransactionCoordinator`.
//
//   a request   rules (transaction_rules.h) | a record in the id's log | durable: answer
//   an end      the same for the decision | a marker in every partition | the complete record
//
// INVARIANTS
//   T1  an id's state in memory is its last written record. Only the complete record and a deferred
//       addition of partitions take effect before they are durable (docs/transactions.md).
//   T2  no marker before the decision is durable, no complete record before every marker is.
//   T3  one change of an id at a time. Who comes meanwhile looks again when it has ended, in order.
//   T4  after `stop` nothing is begun: who opens the state next finds all that this one did.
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
  using Answer = std::function<void(Result<T>)>;

  static CoordinatorCore& of(const TransactionCoordinator& handle) { return *handle.core_; }

  /// The store outlives it.
  CoordinatorCore(StoreCore& store, const CoordinatorOptions& options);

  /// Takes over the state and completes what was decided. `done`: that has ended, or is blocked.
  void start(LoadedState state, const Done& done);
  /// Refuses what waits; `done` once nothing of ours is in flight.
  void stop(Done done);
  /// REQUIRES: stopped.
  const std::vector<StateLog>& logs() const { return logs_; }

  // Each calls `done` once, perhaps before it returns.
  /// With kDeferred, the new producer may pass kDeferred to `add_partitions`.
  void init_producer(const InitProducer& request, const Answer<ProducerIdentity>& done,
                     AppendSync additions = AppendSync::kNow);
  /// After kDeferred, the producer must add all its partitions with kNow before it commits.
  void add_partitions(const TransactionalProducer& producer,
                      const std::vector<TopicPartition>& partitions, const Done& done,
                      AppendSync sync = AppendSync::kNow);
  void add_offsets(const TransactionalProducer& producer, const std::string& group,
                   const Answer<TopicPartition>& done, AppendSync sync = AppendSync::kNow);
  void begin_write(const TransactionalProducer& producer, const TopicPartition& partition,
                   Sequence first_sequence, const Answer<VerificationToken>& done);
  Status verify(const TransactionalProducer& producer,
                const std::vector<TopicPartition>& partitions);
  void end(const TransactionalProducer& producer, const EndTransaction& how,
           const Answer<TransactionEnd>& done);
  void force_abort(const std::string& transactional_id, const Done& done);
  Result<TransactionInfo> describe(const std::string& transactional_id);
  Result<std::vector<TransactionInfo>> list() const;
  void abort_timed_out(const Answer<std::size_t>& done);
  void expire_idle(const Answer<std::size_t>& done);
  /// Whether the partition is known to be gone, as opposed to stored somewhere out of reach.
  bool is_deleted(const TopicPartition& name) const;
  void forget_absent(const std::string& topic);

  void on_log_opened(WatchedLog opened) override;
  void on_log_deleted(const TopicPartition& name) override;
  void on_tick() override;
  void wait_for_end(Done done) override;

 private:
  using Then = std::function<void(const Status&)>;
  using Logs = std::vector<std::shared_ptr<LogCore>>;
  class Pass;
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
  void end_stop();
  Result<StateLog*> log_of(const std::string& transactional_id);
  Result<NamedId*> find(const std::string& transactional_id, ErrorCode when_unknown);
  void begin_change(NamedId& id);
  void end_change(NamedId& id);
  void wait(NamedId& id, Change::Waiting waiting);
  /// Runs `again` when the id's change has ended, or answers `done` with why it cannot end now.
  template <class AnyDone>
  void retry_later(NamedId& id, std::function<void()> again, const AnyDone& done) {
    wait(id, [again = std::move(again), done](const Status& ended) {
      if (ended.ok()) {
        again();
      } else {
        done(ended.error());
      }
    });
  }
  Then track(Then then);
  void consult(NamedId& id, const Logs& logs, std::function<void(LogCore&, std::size_t)> visit,
               Then then);
  void append_state(StateLog& state, Buffer bytes, Then then, AppendSync sync = AppendSync::kNow);
  void store_record(NamedId& id, const TxnLogValue& value, const Then& then,
                    AppendSync sync = AppendSync::kNow);
  CoordinatorEpoch coordinator_epoch(const NamedId& id) const;
  std::vector<std::shared_ptr<LogCore>> open_logs() const;
  void save_producer_ids(ProducerId end, const Then& then);
  TimestampMs now_ms() const { return store_.clock().wall_ms(); }
  // coordinator_requests.cc
  Result<std::int32_t> offsets_partition_count();
  Status check_collision(const NamedId& id, const LogCore& log,
                         const PartitionProducer& known) const;
  void check_collisions(NamedId& id, const Logs& logs, const Then& then);
  void store_partitions(NamedId& id, int transaction_version,
                        const std::vector<TopicPartition>& partitions, const Done& done,
                        AppendSync sync);
  void confirm_write(NamedId& id, const TransactionalProducer& producer,
                     const TopicPartition& partition, const Done& done);
  void init_next_epoch(NamedId& id, const InitRequest& request, ProducerEpoch replaces,
                       const Answer<ProducerIdentity>& done);
  void init_new_id(NamedId& id, const InitRequest& request, ProducerEpoch replaces,
                   const Answer<ProducerIdentity>& done);
  void init(const InitRequest& request, ProducerEpoch replaces,
            const Answer<ProducerIdentity>& done);
  void init_after_abort(NamedId& id, const InitRequest& request, ProducerEpoch replaces,
                        const Answer<ProducerIdentity>& done);
  void take_over(NamedId& id, const ProducerIdentity& next, const InitRequest& request,
                 ProducerEpoch replaces, const Answer<ProducerIdentity>& done);
  // coordinator_end.cc
  void sync_written_logs(const NamedId& id, const Then& then);
  void fence_and_abort(NamedId& id, const Then& decided);
  void begin_decision(NamedId& id, const Decision& decision, const Then& decided);
  void make_decision(NamedId& id, const Decision& decision, const Then& decided);
  void decide(NamedId& id, const Decision& decision, const Then& decided);
  void complete(NamedId& id);
  void send_marker(NamedId& id, const TopicPartition& partition);
  void on_markers_done(NamedId& id);
  void block(NamedId& id);
  void try_blocked(const std::function<bool(const Change&)>& which);
  // coordinator_passes.cc
  void complete_decided(const std::shared_ptr<Pass>& pass);
  void inspect_logs();
  void resolve_orphans(const std::shared_ptr<Pass>& pass);
  void resolve_orphan(const Orphan& orphan, const Then& resolved);
  void abort_timed_out(StateLog& state, const std::shared_ptr<Pass>& pass);
  void expire_idle(StateLog& state, const std::shared_ptr<Pass>& pass);
  void forget(StateLog& state, Buffer tombstones, const std::vector<NamedId*>& ids,
              const std::shared_ptr<Pass>& pass);

  StoreCore& store_;
  const CoordinatorOptions options_;
  bool running_ = false;
  std::int32_t offsets_partitions_ = 0;  // cached by `offsets_partition_count`
  std::vector<StateLog> logs_;           // as many from `start` on
  ProducerIds ids_;
  std::map<TopicPartition, std::weak_ptr<LogCore>> seen_logs_;
  std::set<TopicPartition> absent_logs_{options_.absent_partitions.begin(),
                                        options_.absent_partitions.end()};
  std::set<TopicPartition> deleted_logs_;  // kept only while a data directory cannot be read
  std::vector<WatchedLog> uninspected_;    // until `start`
  std::vector<Orphan> orphans_;            // unresolved, and not being resolved
  std::vector<NamedId*> blocked_;          // those whose change says so
  std::size_t appends_ = 0;                // in flight
  std::vector<Done> stoppers_;
  std::size_t next_checked_ = 0;  // log, by the clock
  std::int64_t next_check_ns_ = 0;
};

}  // namespace oncelog
