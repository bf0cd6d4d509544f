// The types with which a replicated broker runs a TransactionCoordinator and an OffsetStore.
//
// The broker opens and replicates the logs of __transaction_state and __consumer_offsets like any
// others, with Visibility::kEmbedder. It calls `load` for each partition that it comes to lead, and
// `unload` when that leadership ends. See docs/reference/transactions.md#replication.
//
// Each change is a record. It takes effect once the high watermark passes it, if the broker still
// leads in the same epoch. While it is pending, even after its call has timed out, other changes of
// that transactional id fail with kConcurrentTransactions.
//
// An isolated broker does not learn that it was replaced. Its clients get only retriable errors,
// except that a producer with an older epoch is refused at once. `verify`, `describe` and `list`
// may use its outdated state.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "oncelog/cxx20.h"
#include "oncelog/internal_partitions.h"
#include "oncelog/record_batch.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// The partition of an internal topic whose leader coordinates a transactional id or group id.
/// Errors:
/// - kInvalidArgument: `key` is not UTF-8, or `partition_count` is not positive.
Result<std::int32_t> coordinator_partition(std::string_view key, std::int32_t partition_count);

/// A partition of an internal topic that this broker leads.
struct LedPartition {
  std::int32_t partition = 0;
  std::int32_t partition_count = kDefaultInternalPartitions;  ///< of the topic, 1..1000
  LeaderEpoch leader_epoch = 0;  ///< as passed to `Log::assign_leader_epoch`
};

/// The marker that ends a transaction in one partition, as in a WriteTxnMarkers request.
struct TransactionMarker {
  ProducerIdentity producer = {};
  bool commit = false;
  /// The leader epoch of the __transaction_state partition. It must be written unchanged.
  CoordinatorEpoch coordinator_epoch = 0;
  int transaction_version = 1;  ///< 1 or 2, for AppendOptions::transaction_version
};

/// Producer ids that no other broker issues, as in an AllocateProducerIds response.
struct ProducerIdBlock {
  ProducerId first = 0;
  std::int64_t count = 0;
};

/// The services that a replicated coordinator needs from its broker.
///
/// THREADS  `write_marker` and `allocate_producer_ids` run like callbacks, on the store's thread or
/// in `Store::poll`, and must not block. Their `done` may be called from any thread, at most once,
/// even after the store is destroyed. No function is called after `TransactionCoordinator::close`.
struct CoordinatorCluster {
  /// Sends a marker to the partition's current leader, which may be this broker, and reports:
  /// - success: the marker is below that partition's high watermark.
  /// - kNotFound: the cluster's metadata shows that the topic is deleted. It needs no marker.
  /// - kInvalidProducerEpoch: the partition has a later epoch of the producer. It needs no marker.
  /// - kCoordinatorFenced: a newer coordinator exists. This one stops completing the transaction.
  /// - any other error: the coordinator calls again after 10 ms to 1 s, until it unloads.
  std::function<void(const TopicPartition& partition, const TransactionMarker& marker,
                     std::function<void(Status)> done)>
      write_marker = {};
  /// Gets a new block. After an error, waiting calls fail with kCoordinatorLoading.
  std::function<void(std::function<void(Result<ProducerIdBlock>)> done)> allocate_producer_ids = {};
  /// Whether the partition exists anywhere in the cluster. Leave it unset if the broker checks that
  /// before `add_partitions`. It runs on any thread that drives the store, and must neither call
  /// the store nor take a lock that is held during a blocking call to it.
  std::function<bool(const TopicPartition& partition)> partition_exists = {};
  /// Limits each wait of a call, >= 1: for replication, producer ids, or the previous transaction.
  std::int64_t timeout_ms = 5000;
};

/// The settings of a replicated offset store.
struct OffsetReplication {
  /// offsets.commit.timeout.ms, >= 1: limits the wait for the high watermark.
  std::int64_t timeout_ms = 5000;
};

}  // namespace oncelog
