// Features, dynamic broker settings and moves between data directories.
#include <algorithm>
#include <memory>
#include <system_error>
#include <utility>

#include "tools/broker/cluster/member.h"
#include "tools/broker/cluster/replica_placement.h"
#include "tools/broker/controller_client/features.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/settings/directory_settings.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/broker/topics/topic_config.h"

namespace oncelog::tools::broker {
namespace {

/// The metadata stores passwords and keys in plain text, also under names that only Java brokers
/// know. Text under an unknown name is therefore treated as a secret.
bool may_be_secret(const std::string& name, const std::string& value) {
  for (const char* const part : {"pass", "secret", "jaas", ".key", "certificate"}) {
    if (name.contains(part)) return true;
  }
  return !is_broker_setting(name, true) && !parse_integer(value) &&
         !canonical_value(ConfigType::kBoolean, value);
}

void add_dynamic_source(std::vector<DescribeConfigsResponse::Config>& configs,
                        const TopicConfig& values, ConfigSource source) {
  for (const auto& [name, value] : values) {
    auto config = std::ranges::find(configs, name, &DescribeConfigsResponse::Config::name);
    if (config == configs.end()) config = configs.emplace(configs.end());
    config->name = name;
    config->sensitive = config->sensitive || may_be_secret(name, value);
    config->value = config->sensitive ? std::nullopt : std::optional(value);
    config->source = static_cast<std::int8_t>(source);
    config->is_default = false;
    config->read_only = false;
    config->synonyms.push_back({name, config->value, config->source});
    std::ranges::sort(config->synonyms, {}, &DescribeConfigsResponse::Synonym::source);
  }
}

/// As in Kafka, the choice for a replica that is not here yet is kept despite its error.
KafkaError add_choice(AdminServices& broker, const TopicPartition& name, const std::string& path,
                      ReplicaPlacement::Choices& choices) {
  const std::string* const data_dir = find_data_dir(broker.options().data_dirs, path);
  if (data_dir == nullptr) return KafkaError::kLogDirNotFound;
  const std::shared_ptr<Partition> partition = broker.topics().find(name.topic, name.partition);
  if (std::ranges::count(broker.offline_directories(), *data_dir) > 0 ||
      (partition && partition->trouble)) {
    return KafkaError::kKafkaStorageError;
  }
  if (!partition) return KafkaError::kReplicaNotAvailable;
  const bool stays = partition->log && data_dir_of(partition->log->directory()) == *data_dir;
  if (!stays &&
      std::ranges::count(broker.cluster()->placement().open_directories(), *data_dir) == 0)
    return KafkaError::kInvalidReplicaAssignment;
  choices[name] = *data_dir;
  return partition->log ? KafkaError::kNone : KafkaError::kReplicaNotAvailable;
}

}  // namespace

void describe_features(AdminServices& broker, std::int16_t version, ApiVersionsResponse& response) {
  // Older Java clients fail on a supported range that starts at 0.
  constexpr std::int16_t kLevelZeroFrom = 4;
  const ClusterMember& member = *broker.cluster();
  for (const FeatureRange& range : member.features()) {
    if (range.lowest > 0 || version >= kLevelZeroFrom)
      response.supported.push_back({range.name, range.lowest, range.highest});
  }
  for (const auto& [name, level] : member.image().features)
    response.finalized.push_back({name, level, level});
  response.finalized_epoch = member.image().log_end - 1;
}

void add_dynamic_configs(AdminServices& broker, const std::string& resource,
                         std::vector<DescribeConfigsResponse::Config>& configs) {
  const std::map<std::string, TopicConfig>& stored = broker.image().broker_configs;
  if (stored.contains(""))
    add_dynamic_source(configs, stored.at(""), ConfigSource::kDynamicDefault);
  if (!resource.empty() && stored.contains(resource))
    add_dynamic_source(configs, stored.at(resource), ConfigSource::kDynamicBroker);
}

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.

void alter_replica_log_dirs(AdminServices& broker, const RequestContext&,
                            AlterReplicaLogDirsRequest request,
                            Reply<AlterReplicaLogDirsResponse> reply) {
  using Moved = AlterReplicaLogDirsResponse::Partition;
  AlterReplicaLogDirsResponse response;
  ReplicaPlacement::Choices choices;
  for (const AlterReplicaLogDirsRequest::Directory& directory : request.directories) {
    const std::vector<ByTopic<Moved>> topics =
        answer_each(directory.topics, [&](const std::string& topic, std::int32_t partition) {
          return Moved{partition, add_choice(broker, {topic, partition}, directory.path, choices)};
        });
    response.topics.insert(response.topics.end(), topics.begin(), topics.end());
  }
  const auto respond = [response, reply](const std::set<TopicPartition>& refused) {
    AlterReplicaLogDirsResponse outcome = response;
    for (ByTopic<Moved>& topic : outcome.topics) {
      for (Moved& moved : topic.partitions) {
        if (refused.contains({topic.topic, moved.partition}))
          moved.error = KafkaError::kKafkaStorageError;
      }
    }
    reply(std::move(outcome));
  };
  broker.cluster()->placement().choose(std::move(choices), respond);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
