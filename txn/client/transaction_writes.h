// What a producer's open transaction has written. Keeps the batches and offsets that are not yet
// durable, and sends them again if a log loses them. Each call makes one attempt.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "txn/client/pending_batch.h"
#include "txn/client/producer_session.h"
#include "txn/client/unsynced_batches.h"
#include "txn/offsets/client_commits.h"

namespace oncelog {

class TransactionWrites {
 public:
  /// `session` must outlive this object.
  explicit TransactionWrites(const ProducerSession& session) : session_(session) {}

  /// Call before the first attempt to send a batch to the partition.
  void track(const TopicPartition& name) { partitions_.try_emplace(name); }
  /// Has the next `join` add the group's offsets log too, which saves a record of the coordinator.
  void expect_offsets(const std::string& group);
  /// Adds the partitions to the transaction and sets the guards, before the batches are appended.
  Status join(std::span<PendingBatch* const> batches);
  /// Whether the partition's next batch can be appended without `join`.
  bool is_writing_to(const TopicPartition& name) const;
  /// Takes the batch's bytes unless it is durable.
  void on_stored(PendingBatch& batch, bool is_durable);
  Status send_offsets(const std::string& group, const std::vector<GroupOffset>& offsets);

  /// For offsets that the caller has appended.
  void on_offsets_stored(const std::string& group, const std::vector<GroupOffset>& offsets,
                         const TopicPartition& log, const DeferredCommit& commit);
  void on_begun() { has_begun_ = true; }

  /// Makes the batches, the offsets and the list of partitions durable.
  Status sync();
  /// What the coordinator must check to commit without `sync`.
  std::shared_ptr<UnsyncedCommit> unsynced_commit() const;

  /// Whether the coordinator may have begun the transaction.
  bool has_begun() const { return has_begun_; }
  bool is_synced() const { return unsynced_logs_.empty(); }
  std::size_t retained_bytes() const { return retained_bytes_; }
  /// How often the logs of the tracked partitions have been reloaded.
  std::uint64_t count_recoveries() const;
  void clear();

 private:
  struct Partition {
    /// The session's generation at the last batch; 0 if the partition must join the transaction. A
    /// reopened log may have lost the verification state of a transaction that has no data in it.
    std::uint64_t joined_in = 0;
    Sequence next_sequence = 0;
    UnsyncedBatches unsynced;
    std::weak_ptr<LogCore> written_to;  // by the last batch; detects a reopened log
    std::uint64_t recoveries = 0;       // of that log before that batch

    /// Whether `log` has kept the batches and the verification state.
    bool is_kept_by(const std::shared_ptr<LogCore>& log) const {
      return log == written_to.lock() && (log == nullptr || log->recoveries() == recoveries);
    }
  };
  struct UnsyncedOffsets {
    std::string group;
    std::vector<GroupOffset> offsets;
    TopicPartition log;
    DeferredCommit commit;
  };

  StoreCore& store() const { return session_.store(); }
  bool has_joined(const Partition& partition) const {
    return partition.joined_in == session_.generation();
  }
  Status add_partitions(const std::vector<TopicPartition>& names) const;
  Result<VerificationToken> guard_for(LogCore& log, Sequence sequence) const;
  Status set_guards(const std::vector<PendingBatch*>& batches, const LogCores& logs) const;
  Status resend_lost(const TopicPartition& name, const Partition& partition) const;
  Status commit_offsets(const std::string& group, const std::vector<GroupOffset>& offsets,
                        AppendSync sync);
  Status sync_offsets();
  void start_syncs(const Done& done) const;
  bool has_batches(const LogCore& log) const;

  const ProducerSession& session_;
  std::map<TopicPartition, Partition> partitions_;
  std::size_t retained_bytes_ = 0;          // of all unsynced batches
  std::set<TopicPartition> unsynced_logs_;  // written since the last `sync`
  std::vector<UnsyncedOffsets> unsynced_offsets_;
  std::optional<TopicPartition> expected_log_;
  bool has_begun_ = false;
};

}  // namespace oncelog
