// The implementation of `Producer`: collects records in batches and retries until they are stored.
//
// INVARIANTS
//   A partition has one batch in flight, and the next one starts when its outcome is known. So a
//   retry is always the partition's last batch, which the log recognizes as a duplicate after any
//   crash, and batches cannot be reordered.
//   A batch that was reported as failed may still be stored. The partition's next batch therefore
//   has another producer id, or belongs to another transaction.
//   A commit is decided only when all batches, offsets and the list of partitions are durable, or
//   precede the decision in its journal.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/producer.h"

#include "txn/client/unsynced_batches.h"
#include "txn/coordinator/coordinator_core.h"
#include "txn/engine/store/store_core.h"
#include "txn/offsets/deferred_commit.h"

namespace oncelog {

class ProducerCore {
 public:
  ProducerCore(Backend backend, ProducerOptions options);

  Status init();
  Status send(const TopicPartition& name, const RecordInput& record,
              std::function<void(Result<Offset>)> done);
  Status flush();
  Status begin();
  Status send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);
  Status commit();
  Status abort();
  Result<PreparedToken> prepare();
  Status complete(const PreparedToken& token);
  const ProducerIdentity& identity() const { return identity_; }

 private:
  using Callback = std::function<void(Result<Offset>)>;
  struct Partition {
    TopicPartition name;
    ProducerIdentity identity;  // id -1: needs a new producer id
    Sequence next_sequence = 0;
    bool in_transaction = false;  // the log has a batch of the open transaction
    std::optional<RecordBatchBuilder> open_batch;
    std::int64_t batch_started_ns = 0;
    std::vector<Callback> callbacks;  // one per record of the open or in-flight batch
    UnsyncedBatches unsynced;
    std::weak_ptr<LogCore> written_to;  // by the last batch; detects a reopened log
    std::uint64_t recoveries = 0;       // of that log before that batch

    /// Whether `log` has kept the batches and the verification state.
    bool is_kept_by(const std::shared_ptr<LogCore>& log) const {
      return log == written_to.lock() && (log == nullptr || log->recoveries() == recoveries);
    }
  };
  struct PendingBatch {
    Partition* partition = nullptr;
    Buffer batch;
    VerificationToken guard = 0;
    std::weak_ptr<LogCore> log = {};
    std::uint64_t recoveries = 0;
  };

  struct UnsyncedOffsets {
    std::string group;
    std::vector<GroupOffset> offsets;
    TopicPartition log;
    DeferredCommit commit;
  };

  bool is_transactional() const { return !options_.transactional_id.empty(); }
  TransactionalProducer transactional_producer() const {
    return {options_.transactional_id, identity_, 2};
  }
  StoreCore& store() const { return *StoreCore::of(*backend_.store); }
  CoordinatorCore& coordinator() const { return CoordinatorCore::of(*backend_.coordinator); }
  AppendSync sync_mode() const {
    return is_transactional() && options_.defer_sync ? AppendSync::kDeferred : AppendSync::kNow;
  }
  std::int64_t now_ns() const { return store().clock().monotonic_ns(); }

  void forget_deleted();
  Result<Partition*> partition_of(const TopicPartition& name);
  Result<ProducerIdentity> new_identity();
  Status take_over();
  Result<Partition*> make_room(const TopicPartition& name, const RecordInput& record);
  void add_record(Partition& partition, const RecordInput& record, Callback done);
  Status send_due(bool all);
  void deliver(const std::vector<Partition*>& due);
  Status try_to_send(std::vector<PendingBatch>& left);
  Status join_transaction(std::vector<PendingBatch>& batches);
  Result<VerificationToken> guard_for(LogCore& log, Sequence sequence) const;
  Status resend_lost(const Partition& partition);
  Status sync();
  Status try_to_sync();
  Status sync_offsets();
  void start_syncs(const Done& done);
  void on_stored(PendingBatch& pending, const AppendResult& result);
  void report(const Callback& callback, Result<Offset> outcome);
  void rethrow();
  void fail_batch(Partition& partition, const Error& why);
  Status try_to_send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets,
                             AppendSync sync);
  bool has_batches(const LogCore& log) const;
  Result<bool> commit_unsynced();
  Status try_end(bool commit, const std::shared_ptr<UnsyncedCommit>& unsynced = nullptr);
  Status end(bool commit);
  Status check_transaction() const;

  /// Calls `attempt` until it succeeds, fails permanently, or the delivery timeout expires.
  Status with_retries(const std::function<Status()>& attempt);
  Status retry_with_closed_logs(Status failed, const std::function<Status()>& attempt);
  bool may_retry(const Error& error) const;
  std::uint64_t count_recoveries() const;
  void pause() const;

  Backend backend_;
  const ProducerOptions options_;
  ProducerIdentity identity_;
  std::map<TopicPartition, Partition> partitions_;
  std::size_t forget_at_ = 0;         // the size of `partitions_` at the next `forget_deleted`
  std::vector<Partition*> batching_;  // those with an open batch, oldest first
  std::vector<Partition*> sending_;   // those with a batch in flight
  bool has_full_batch_ = false;
  std::size_t retained_bytes_ = 0;          // of all unsynced batches
  std::set<TopicPartition> unsynced_logs_;  // written by the transaction since the last `sync`
  std::vector<UnsyncedOffsets> unsynced_offsets_;
  bool may_be_decided_ = false;  // a commit without a sync was attempted
  std::uint64_t recoveries_before_attempt_ = 0;
  bool in_transaction_ = false;
  bool needs_end_ = false;                 // the coordinator may have begun the transaction
  std::optional<PreparedToken> prepared_;  // the coordinator may have stored this token
  PreparedToken committed_;
  Status failure_;             // fails the transaction until `abort`
  Status send_error_;          // the first batch failure that no call has returned yet
  std::exception_ptr thrown_;  // by a callback
};

}  // namespace oncelog
