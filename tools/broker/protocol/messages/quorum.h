// Reading the metadata log from a controller as an observer: Fetch and FetchSnapshot.
//
// Both name exactly one partition, so the structs are flat.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "tools/broker/protocol/api_range.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr ApiRange kMetadataFetchApi{1, 17, 18, 12};
inline constexpr ApiRange kFetchSnapshotApi{59, 1, 1, 0};

/// The active controller, as far as the responding one knows.
struct QuorumLeader {
  std::int32_t node = -1;
  LeaderEpoch epoch = kNoLeaderEpoch;
};

struct QuorumEndpoint {
  std::int32_t node = -1;
  std::string host = {};
  std::int32_t port = 0;
};

struct QuorumSnapshotId {
  Offset end = kNoOffset;  ///< the offset after the last record that the snapshot covers
  LeaderEpoch epoch = kNoLeaderEpoch;  ///< of that record
  friend bool operator==(const QuorumSnapshotId&, const QuorumSnapshotId&) = default;
};

struct MetadataFetchRequest {
  std::optional<std::string> cluster_id;
  std::int32_t replica = -1;
  std::int32_t wait_ms_max = 0;
  std::int32_t bytes_max = 0;
  LeaderEpoch current_leader_epoch = 0;
  Offset offset = 0;
  LeaderEpoch last_fetched_epoch = 0;
  /// From version 18, the controller responds without waiting if it knows a higher one.
  Offset high_watermark = kNoOffset;
};
void describe(Wire& wire, MetadataFetchRequest& it);

struct MetadataFetchResponse {
  KafkaError error = KafkaError::kNone;  ///< of the request; the partition is then omitted
  KafkaError partition_error = KafkaError::kNone;
  Offset high_watermark = kNoOffset;  ///< -1 until a new leader has committed a record
  Offset log_start = kNoOffset;
  RecordSet records = {};  ///< may extend past the high watermark, and end in a partial batch
  LeaderEpoch diverging_epoch = kNoLeaderEpoch;
  Offset diverging_end = kNoOffset;  ///< set if the fetched log has records that this one lacks
  QuorumLeader leader = {};
  QuorumSnapshotId snapshot = {};  ///< set if the fetch must continue with this snapshot
  std::vector<QuorumEndpoint> endpoints = {};
};
void describe(Wire& wire, MetadataFetchResponse& it);

struct FetchSnapshotRequest {
  std::optional<std::string> cluster_id;
  std::int32_t replica = -1;
  std::int32_t bytes_max = 0;
  LeaderEpoch current_leader_epoch = 0;
  QuorumSnapshotId snapshot = {};
  std::int64_t position = 0;
};
void describe(Wire& wire, FetchSnapshotRequest& it);

struct FetchSnapshotResponse {
  KafkaError error = KafkaError::kNone;  ///< of the request; the partition is then omitted
  KafkaError partition_error = KafkaError::kNone;
  QuorumSnapshotId snapshot = {};
  QuorumLeader leader = {};
  std::int64_t size = 0;  ///< of the whole snapshot
  std::int64_t position = 0;
  RecordSet bytes = {};  ///< not aligned with batches
  std::vector<QuorumEndpoint> endpoints = {};
};
void describe(Wire& wire, FetchSnapshotResponse& it);

}  // namespace oncelog::tools::broker
