// Replays Kafka's metadata log into the cluster's topics, partitions and dynamic configuration.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/metadata/topic_id.h"

namespace oncelog::tools {

/// Values by Kafka's names, such as "retention.ms".
using TopicConfig = std::map<std::string, std::string>;

struct ClusterPartition {
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> isr;
  std::int32_t leader = -1;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::vector<TopicId> directories = {};  ///< the log directory id of each replica, if recorded
  /// Replicas outside the ISR that have every record below the high watermark. From Kafka 4.1, the
  /// last in-sync replica moves here when it stops.
  std::vector<std::int32_t> eligible_leaders = {};
  std::vector<std::int32_t> last_known_leaders = {};  ///< the last leader, while the ISR is empty
};

struct ClusterTopic {
  TopicId id = {};
  std::map<std::int32_t, ClusterPartition> partitions = {};  ///< 0 to N-1
  TopicConfig config = {};                                   ///< the topic's own overrides
};

struct ClusterMetadata {
  std::map<std::string, ClusterTopic> topics;
  /// Dynamic broker configuration by node id; "" is the cluster-wide default. Static settings from
  /// server.properties are not in the log.
  std::map<std::string, TopicConfig> broker_configs;
  ProducerId next_producer_id = 0;         ///< the controller has allocated all lower ids
  Offset log_end = 0;                      ///< grows whenever Kafka runs
  std::vector<DeletedTopic> deleted = {};  ///< since the newest snapshot
};

/// Reads the newest snapshot in `data_dir`/__cluster_metadata-0 and the records after it. Aborted
/// and unfinished metadata transactions and a torn last batch are ignored. Returns nothing if that
/// directory does not exist. Errors, with file and position:
/// - kDamaged: a batch is corrupt, offsets are missing, or records contradict each other.
/// - those of `decode_metadata_record`, and kIo.
Result<std::optional<ClusterMetadata>> read_cluster_metadata(FileSystem& files,
                                                             const std::string& data_dir);

}  // namespace oncelog::tools
