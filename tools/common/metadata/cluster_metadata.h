// The state that Kafka's metadata log describes: brokers, features, topics, partitions, dynamic
// configuration, ACLs and SCRAM credentials.
//
// THREADS  any thread. Calls block, take no lock and modify nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "tools/common/metadata/security_change.h"
#include "tools/common/metadata/topic_id.h"

namespace oncelog::tools {

/// Values by Kafka's names, such as "retention.ms".
using TopicConfig = std::map<std::string, std::string>;
/// The overrides of the groups that have any, by group id.
using GroupConfigs = std::map<std::string, TopicConfig>;

/// The directory id of a replica whose directory is unknown because it has failed.
inline constexpr TopicId kLostDirectory{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 2};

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
  std::int32_t partition_epoch = 0;                   ///< incremented by every change
  /// The leader was elected uncleanly, and must clear this with AlterPartition.
  bool is_recovering = false;
  std::vector<std::int32_t> adding_replicas = {};  ///< of a reassignment; also in `replicas`
  std::vector<std::int32_t> removing_replicas = {};
  friend bool operator==(const ClusterPartition&, const ClusterPartition&) = default;
};

struct ClusterTopic {
  TopicId id = {};
  std::map<std::int32_t, ClusterPartition> partitions = {};  ///< 0 to N-1
  TopicConfig config = {};                                   ///< the topic's own overrides
};

struct ClusterEndpoint {
  std::string host;
  std::int32_t port = 0;
  std::int16_t security_protocol = 0;  ///< 0: PLAINTEXT
  friend bool operator==(const ClusterEndpoint&, const ClusterEndpoint&) = default;
};
/// By listener name.
using ClusterEndpoints = std::map<std::string, ClusterEndpoint>;

struct ClusterBroker {
  std::int64_t epoch = -1;
  TopicId incarnation = {};  ///< identifies the process that registered
  bool is_fenced = true;
  bool in_controlled_shutdown = false;
  ClusterEndpoints endpoints = {};
  std::optional<std::string> rack = {};
  std::vector<TopicId> directories = {};  ///< the ids of its online log directories
  /// The highest level that it supports of each feature, by name.
  std::map<std::string, std::int16_t> features = {};
  friend bool operator==(const ClusterBroker&, const ClusterBroker&) = default;
};

/// Names by entity type, such as "user". A missing name is the type's default.
using QuotaEntity = std::map<std::string, std::optional<std::string>>;

struct ClusterMetadata {
  std::map<std::string, ClusterTopic> topics;
  /// Dynamic broker configuration by node id; "" is the cluster-wide default. Static settings from
  /// server.properties are not in the log.
  std::map<std::string, TopicConfig> broker_configs;
  ProducerId next_producer_id = 0;         ///< the controller has allocated all lower ids
  Offset log_end = 0;                      ///< grows whenever Kafka runs
  std::vector<DeletedTopic> deleted = {};  ///< since the newest snapshot; only when read from files
  std::map<TopicId, std::string> topic_names = {};            ///< the keys of `topics`, by topic id
  std::map<std::int32_t, ClusterBroker> brokers = {};         ///< the registered ones, by node id
  std::map<std::int32_t, ClusterEndpoints> controllers = {};  ///< the registered ones, by node id
  /// Finalized feature levels, such as "metadata.version". A feature at level 0 is absent.
  std::map<std::string, std::int16_t> features = {};
  std::map<TopicId, Acl> acls = {};  ///< by id
  ScramCredentials scram_credentials = {};
  std::map<QuotaEntity, std::map<std::string, double>> quotas = {};
  std::set<std::string> delegation_tokens = {};  ///< their ids
  /// The name of a record about ACLs or credentials that was skipped for its unknown version.
  std::string skipped_security_record = {};
  GroupConfigs group_configs = {};

  std::int16_t feature_level(const std::string& name) const {
    const auto found = features.find(name);
    return found == features.end() ? std::int16_t{0} : found->second;
  }
  TopicConfig group_config(const std::string& group) const {
    const auto found = group_configs.find(group);
    return found == group_configs.end() ? TopicConfig() : found->second;
  }
  /// Null if there is no such partition.
  const ClusterPartition* find_partition(const std::string& topic, std::int32_t partition) const {
    const auto found = topics.find(topic);
    if (found == topics.end()) return nullptr;
    const auto entry = found->second.partitions.find(partition);
    return entry == found->second.partitions.end() ? nullptr : &entry->second;
  }
  /// Null if the broker is not registered.
  const ClusterBroker* find_broker(std::int32_t node) const {
    const auto found = brokers.find(node);
    return found == brokers.end() ? nullptr : &found->second;
  }
};

/// The difference between two states of a ClusterMetadata. Handle `deleted_topics` first: a topic
/// may have been created again under the same name.
struct MetadataDelta {
  /// May include a topic that was also created since the earlier state, so compare ids.
  std::vector<DeletedTopic> deleted_topics = {};
  /// The new and changed partitions, by topic name. All of them exist in the later state.
  std::map<std::string, std::set<std::int32_t>> changed_partitions = {};
  std::set<std::string> reconfigured_topics = {};  ///< all of them exist in the later state
  bool brokers_changed = false;
  bool broker_configs_changed = false;
  bool features_changed = false;
  SecurityChange security = {};
};

/// Reads the newest snapshot in `data_dir`/__cluster_metadata-0 and the records after it. Aborted
/// and unfinished metadata transactions and a torn last batch are ignored. Returns nothing if that
/// directory does not exist. Errors, with file and position:
/// - kDamaged: a batch is corrupt, offsets are missing, or records contradict each other.
/// - those of `decode_metadata_record`, and kIo.
Result<std::optional<ClusterMetadata>> read_cluster_metadata(FileSystem& files,
                                                             const std::string& data_dir);

}  // namespace oncelog::tools
