// What is behind `Producer`: batches that fill, and attempts until they are stored.
//
// INVARIANTS
//   One batch of a partition is on its way at a time, and the next one begins when its fate is
//   known. So a retry is the partition's last batch, which a log knows again after any crash, and
//   nothing can overtake. A batch that was given up may be stored all the same. The next one of its
//   partition has another producer id, or it is in another transaction.
//   A commit is requested only when all batches and the list of partitions are durable.
#pragma once

#include <cstdint>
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
#include "txn/store/store_core.h"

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
  const ProducerIdentity& identity() const { return identity_; }

 private:
  using Callback = std::function<void(Result<Offset>)>;
  struct Partition {
    TopicPartition name;
    ProducerIdentity identity;  // id -1: it needs a new one
    Sequence next_sequence = 0;
    bool in_transaction = false;  // the log knows of it
    std::optional<RecordBatchBuilder> filling;
    std::int64_t filling_since_ns = 0;
    std::vector<Callback> callbacks;  // of its records
    UnsyncedBatches unsynced;
    std::weak_ptr<LogCore> written_to;  // by the last batch; detects a reopened log
  };
  struct Sending {
    Partition* partition = nullptr;
    Buffer batch;
    VerificationToken guard = 0;
    std::weak_ptr<LogCore> log = {};
  };

  bool is_transactional() const { return !options_.transactional_id.empty(); }
  TransactionalProducer who() const { return {options_.transactional_id, identity_, 2}; }
  StoreCore& store() const { return *StoreCore::of(*backend_.store); }
  CoordinatorCore& coordinator() const { return CoordinatorCore::of(*backend_.coordinator); }
  AppendSync sync_mode() const {
    return is_transactional() && options_.defer_sync ? AppendSync::kDeferred : AppendSync::kNow;
  }
  std::int64_t now_ns() const { return store().clock().monotonic_ns(); }

  Result<Partition*> partition_of(const TopicPartition& name);
  Result<ProducerIdentity> new_identity();
  Result<Partition*> room_for(const TopicPartition& name, const RecordInput& record);
  void fill(Partition& partition, const RecordInput& record, Callback done);
  Status send_due(bool all);
  void deliver(const std::vector<Partition*>& due);
  Status try_to_send(std::vector<Sending>& left);
  Status join_transaction(std::vector<Sending>& sendings);
  Result<VerificationToken> guard_for(LogCore& log, Sequence sequence) const;
  Status resend_lost(const Partition& partition);
  Status sync();
  Status try_to_sync();
  void start_syncs(const Done& done);
  void on_stored(Sending& sending, const AppendResult& result);
  void give_up(Partition& partition, const Error& why);
  Status try_end(bool commit);
  Status end(bool commit);
  Status check_transaction() const;

  /// Calls `attempt` until it succeeds, fails for good, or the time for it is over.
  Status persist(const std::function<Status()>& attempt);
  bool may_retry(const Error& error) const;
  void pause() const;

  Backend backend_;
  const ProducerOptions options_;
  ProducerIdentity identity_;
  std::map<TopicPartition, Partition> partitions_;
  std::set<TopicPartition> unsynced_logs_;  // written by the transaction since the last `sync`
  bool in_transaction_ = false;
  bool coordinator_knows_ = false;  // of the transaction, as far as we can tell
  Status failure_;                  // of the transaction, until `abort`
  Status lost_;                     // why records were given up, until a call has returned it
};

}  // namespace oncelog
