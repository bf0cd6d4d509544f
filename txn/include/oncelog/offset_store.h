// Committed offsets of consumer groups, stored in the __consumer_offsets topic.
//
//   auto offsets = oncelog::OffsetStore::open(store);
//   (*offsets)->commit("billing", {{.partition = {"orders", 0}, .offset = 42}});
//   auto found = (*offsets)->offsets("billing");
//
// STABILITY  stable
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/append.h"
#include "oncelog/coordinator_cluster.h"
#include "oncelog/group_metadata.h"
#include "oncelog/internal_partitions.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

namespace oncelog {

class OffsetStoreCore;

struct OffsetStoreOptions {
  /// offsets.topic.num.partitions, 1..1000. Cannot change once the topic holds records.
  std::int32_t partitions = kPartitionsFromDirectory;
  std::int64_t metadata_bytes_max = 4096;        ///< offset.metadata.max.bytes, 0..32,767
  std::int64_t retention_ms = 7 * 86'400'000LL;  ///< offsets.retention.minutes, here in ms; >= 1
  /// Settings for the topic's logs by their Kafka names, such as max.message.bytes. They change
  /// those in docs/reference/transactions.md#internal-topics.
  std::map<std::string, std::string> log_config = {};
  /// Makes the store part of a replicated broker. It then serves only the partitions passed to
  /// `load`, and ignores `log_config`. `partitions` applies only until the first `load`.
  std::optional<OffsetReplication> replication = {};
};

/// A group's position in one partition.
struct GroupOffset {
  TopicPartition partition = {};
  Offset offset = kNoOffset;                  ///< next offset to read; -1: none committed
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  ///< of the last record that was read
  std::string metadata = {};                  ///< opaque application data
  TimestampMs commit_ms = kNoTimestamp;       ///< -1 in a commit: now
  TimestampMs expire_ms = kNoTimestamp;       ///< -1: `retention_ms` after the commit
  bool pending = false;                       ///< output: an open transaction has a commit
  /// Distinguishes the topic from a later one of that name: 22 characters of URL-safe base64, or
  /// empty. Kafka's format has no room for it if `expire_ms` is set.
  std::string topic_id = {};
  /// Set by `Consumer`, which recognizes by it that the log has lost records below `offset`. At
  /// most 255 opaque bytes. Kafka ignores it, and it is not stored if `expire_ms` is set.
  /// If it is empty in `Producer::send_offsets`, or in a commit that replaces an offset with a
  /// fingerprint, one that matches any log is stored.
  std::string fingerprint = {};
};

struct OffsetCommit {
  /// With a producer id, the offsets take effect when that producer's transaction commits.
  ProducerIdentity producer = {};
  VerificationToken guard = 0;  ///< from `start_verification`
  /// Accepts negative offsets, as Kafka does. Some clients commit -1 or -2 to reset a group.
  bool allow_negative = false;
};

/// Reads reflect the logs up to their high watermarks. Transaction markers in the logs decide
/// transactional commits. The record format is Kafka's, and records of other group types are kept.
///
/// With `replication`, a write completes when the high watermark has passed it. The broker appends
/// incoming markers with `Log::append`, as for any other partition.
///
/// The caller manages group membership and generations, and checks that a member may commit.
///
/// All types of groups share one set of ids. The records of share and streams groups are kept, but
/// not decoded. Storing a classic group or a complete KIP-848 group deletes the records of any
/// KIP-848 or streams group with that id, and so does `forget_group`. Check `group_type` first, and
/// make none of these calls for the id of a share group.
///
/// THREADS  any. Callbacks run on the store's thread or in `Store::poll`.
///
/// Errors common to all functions:
/// - kInvalidArgument: the group id is not 1 to 32,767 bytes of UTF-8, or a blocking call was made
///   inside a callback.
/// - kDamaged: a stored record cannot be decoded.
/// - kNotCoordinator: the group's partition is not loaded, or its leader epoch has ended.
/// - kCoordinatorLoading: the group's partition is loading; retry.
/// - kCoordinatorNotAvailable: the ISR is too small, or replication timed out and the write may
///   still take effect.
/// - Those of Log::fetch for reads and Log::append for writes.
class OffsetStore {
 public:
  /// Opens or creates the topic's logs and loads them. With `options.replication`, it opens and
  /// loads no log.
  /// Errors:
  /// - kInvalidArgument: `store` is null, an option is out of range, or `partitions` contradicts
  ///   the stored topic. Or one of its logs has Visibility::kEmbedder, and `replication` is unset.
  /// - Those of Store::open_log.
  static Result<std::shared_ptr<OffsetStore>> open(const std::shared_ptr<Store>& store,
                                                   const OffsetStoreOptions& options = {});
  explicit OffsetStore(std::shared_ptr<OffsetStoreCore> core);
  OffsetStore(const OffsetStore&) = delete;
  OffsetStore& operator=(const OffsetStore&) = delete;
  ~OffsetStore();

  /// As `TransactionCoordinator::load`, for a partition of __consumer_offsets. Requires
  /// `options.replication`. After `done`, `stored_groups(partition)` returns its classic groups.
  void load(const LedPartition& led, std::function<void(Status)> done);
  /// As `TransactionCoordinator::unload`.
  void unload(std::int32_t partition);
  /// As `TransactionCoordinator::set_under_min_isr`.
  void set_under_min_isr(std::int32_t partition, bool is_under);

  /// Commits offsets atomically. Completes when they are durable.
  /// Errors:
  /// - kInvalidArgument: `offsets` is empty, a topic name or id is invalid, an offset or
  ///   partition is negative, or a fingerprint is too long.
  /// - kMessageTooLarge: the offsets exceed max.message.bytes of `log_config`.
  /// - kOffsetMetadataTooLarge: metadata exceeds `metadata_bytes_max`.
  /// - kInvalidProducerEpoch: the producer is fenced.
  /// - kInvalidTxnState: the verification guard is missing or stale.
  /// - kConcurrentTransactions: the producer's previous transaction is still completing.
  void commit(const std::string& group, const std::vector<GroupOffset>& offsets,
              const OffsetCommit& how, std::function<void(Status)> done);
  Status commit(const std::string& group, const std::vector<GroupOffset>& offsets,
                const OffsetCommit& how = {});
  /// Returns the guard for a transactional commit. Call it before
  /// `TransactionCoordinator::add_offsets`. Errors: those of Log::start_verification.
  Result<VerificationToken> start_verification(const std::string& group,
                                               const ProducerIdentity& producer,
                                               int transaction_version = 2);

  /// Returns the group's committed and pending offsets, sorted by partition. Like `groups`, it
  /// omits the provisional initial offset of a `Consumer` that has not begun to read.
  Result<std::vector<GroupOffset>> offsets(const std::string& group);
  /// Like `offsets`, for a consumer that must not reprocess the input of a transaction that is
  /// about to commit.
  /// Errors:
  /// - kUnstableOffsetCommit: an offset is pending; retry.
  Result<std::vector<GroupOffset>> stable_offsets(const std::string& group);
  /// Returns the ids of the groups that have offsets in the loaded partitions, sorted.
  /// Errors:
  /// - kCoordinatorLoading: a partition is loading.
  Result<std::vector<std::string>> groups();

  /// Durably deletes the group's offsets for `partitions` (empty: all), including pending ones.
  /// Errors:
  /// - kNotFound: no offset matches.
  Status remove(const std::string& group, const std::vector<TopicPartition>& partitions = {});
  /// The callback forms of `remove`, `remove_topic` and `expire` read the logs and call
  /// `in_use` on the calling thread, but do not wait for the write.
  void remove(const std::string& group, const std::vector<TopicPartition>& partitions,
              std::function<void(Status)> done);
  /// Durably deletes the offsets of all groups for a topic, including pending ones, and returns
  /// their number. Commits that have not completed yet may survive. Like expiry, it skips
  /// partitions that are not loaded, so call both on every broker.
  Result<std::size_t> remove_topic(const std::string& topic);
  void remove_topic(const std::string& topic, std::function<void(Result<std::size_t>)> done);
  /// Deletes expired offsets and returns their number. Keeps pending offsets and the groups for
  /// which `in_use` returns true. `in_use` must not call this object.
  ///
  /// Also keeps a job's position, which is an offset with a fingerprint, unless its partition was
  /// in this store and has been deleted. With `replication`, it keeps all such offsets. Once a
  /// `Consumer` has polled from an offset, it has a fingerprint, whoever wrote it.
  Result<std::size_t> expire(const std::function<bool(const std::string& group)>& in_use = {});
  /// The same, with a decision for each topic of a group.
  Result<std::size_t> expire(
      const std::function<bool(const std::string& group, const std::string& topic)>& in_use);
  void expire(const std::function<bool(const std::string& group, const std::string& topic)>& in_use,
              std::function<void(Result<std::size_t>)> done);

  /// Durably stores a group's members and generation.
  /// Errors:
  /// - kInvalidArgument: a string exceeds 32,767 bytes.
  /// - kMessageTooLarge: the record does not fit in one batch.
  void store_group(const GroupMetadata& group, std::function<void(Status)> done);
  Status store_group(const GroupMetadata& group);
  /// Durably and atomically appends records of a KIP-848 group. Writes take effect in the order of
  /// the calls, which must not be concurrent for one group.
  /// Errors, after which nothing was written:
  /// - kInvalidArgument: there is no record, a type, name or value is invalid, or a complete group
  /// lacks its kGroup record.
  /// - kMessageTooLarge: the records do not fit in one batch.
  void store_consumer_group(const ConsumerGroupRecords& change, std::function<void(Status)> done);
  Status store_consumer_group(const ConsumerGroupRecords& change);
  /// Returns the complete KIP-848 groups of one partition of __consumer_offsets, sorted by group
  /// id, with their records sorted by type and name.
  Result<std::vector<ConsumerGroupRecords>> consumer_groups(std::int32_t partition);
  /// Deletes the records of a classic, consumer or streams group, if any. Its offsets are kept.
  void forget_group(const std::string& group, std::function<void(Status)> done);
  Status forget_group(const std::string& group);
  /// Returns the latest metadata of each classic group, sorted by group id. Errors: as `groups`.
  Result<std::vector<GroupMetadata>> stored_groups();
  /// The same for one partition of __consumer_offsets.
  Result<std::vector<GroupMetadata>> stored_groups(std::int32_t partition);
  /// Returns the type of the id's latest group record. Storing classic metadata under the id of
  /// another type would replace that group.
  Result<GroupType> group_type(const std::string& group);
  /// Returns the groups of one partition whose type is not classic.
  Result<std::map<std::string, GroupType>> other_groups(std::int32_t partition);

  /// The log that holds a group's offsets.
  Result<TopicPartition> log_of(const std::string& group) const;

 private:
  friend class OffsetStoreCore;
  std::shared_ptr<OffsetStoreCore> core_;
};

}  // namespace oncelog
