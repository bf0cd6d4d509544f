// The effect of each metadata record type.
#include "tools/common/metadata/metadata_replayer.h"

#include <algorithm>
#include <initializer_list>
#include <span>
#include <type_traits>

#include "oncelog/control_record.h"

#include "tools/common/byte_reader.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

std::int32_t int32_of(const Json& value) {
  return static_cast<std::int32_t>(value.as_integer());
}

double double_of(const Json& value) {
  return value.visit([](const auto& held) {
    if constexpr (std::is_same_v<decltype(held), const double&>) {
      return held;
    } else {
      return 0.0;
    }
  });
}

TopicId uuid_of(const Json& value) {
  return parse_topic_id(value.as_string()).value_or(kNoTopicId);
}

void assign_nodes(std::vector<std::int32_t>& nodes, const Json& list) {
  if (!list.is_array()) return;
  nodes.clear();
  for (const Json& node : list.items())
    nodes.push_back(int32_of(node));
}

void assign_directories(std::vector<TopicId>& directories, const Json& list) {
  if (!list.is_array()) return;
  directories.clear();
  for (const Json& id : list.items())
    directories.push_back(uuid_of(id));
}

ClusterEndpoints endpoints_of(const Json& fields) {
  ClusterEndpoints endpoints;
  for (const Json& entry : fields["endPoints"].items()) {
    endpoints[std::string(entry["name"].as_string())] = {
        std::string(entry["host"].as_string()), int32_of(entry["port"]),
        static_cast<std::int16_t>(entry["securityProtocol"].as_integer())};
  }
  return endpoints;
}

ClusterBroker registered_broker(const Json& fields) {
  ClusterBroker broker{fields["brokerEpoch"].as_integer(), uuid_of(fields["incarnationId"]),
                       fields["fenced"].as_bool(), fields["inControlledShutdown"].as_bool(),
                       endpoints_of(fields)};
  if (fields["rack"].is_string()) broker.rack = fields["rack"].as_string();
  assign_directories(broker.directories, fields["logDirs"]);
  for (const Json& feature : fields["features"].items()) {
    broker.features[std::string(feature["name"].as_string())] =
        static_cast<std::int16_t>(feature["maxSupportedVersion"].as_integer());
  }
  return broker;
}

bool is_one_of(MetadataType type, std::initializer_list<MetadataType> types) {
  return std::ranges::find(types, type) != types.end();
}

template <class Code>
Code code_of(const Json& value) {
  return static_cast<Code>(value.as_integer());
}

Acl acl_of(const Json& fields) {
  return {code_of<ResourceType>(fields["resourceType"]),
          std::string(fields["resourceName"].as_string()),
          code_of<PatternType>(fields["patternType"]),
          std::string(fields["principal"].as_string()),
          std::string(fields["host"].as_string()),
          code_of<AclOperation>(fields["operation"]),
          code_of<AclPermission>(fields["permissionType"])};
}

bool is_about_acls(MetadataType type) {
  return type == MetadataType::kAccessControlEntry ||
         type == MetadataType::kRemoveAccessControlEntry;
}

bool is_about_credentials(MetadataType type) {
  return type == MetadataType::kUserScramCredential ||
         type == MetadataType::kRemoveUserScramCredential;
}

Error unknown_record(const MetadataRecord& record) {
  return make_error(ErrorCode::kUnsupportedFormat,
                    record.name == "UNKNOWN"
                        ? text("unknown metadata record type {}, version {}",
                               static_cast<std::uint32_t>(record.type), record.version)
                        : text("unsupported version {} of {}", record.version, record.name));
}

void compare_topics(const std::string& name, const ClusterTopic& before, const ClusterTopic& after,
                    MetadataDelta& delta) {
  if (before.config != after.config) delta.reconfigured_topics.insert(name);
  for (const auto& [number, partition] : after.partitions) {
    const auto earlier = before.partitions.find(number);
    if (earlier == before.partitions.end() || earlier->second != partition)
      delta.changed_partitions[name].insert(number);
  }
}

}  // namespace

Error corrupt_metadata(std::string_view why) {
  return make_error(ErrorCode::kDamaged, text("corrupt metadata log: {}", why));
}

Result<bool> MetadataReplayer::replay(const BatchHeader& header, const Records& records,
                                      Offset from) {
  bool is_footer = false;
  for (const RecordView& record : records.records) {
    if (record.offset < from) continue;
    if (header.is_control()) {
      ONCELOG_TRY_ASSIGN(is_footer, replay_control(record));
    } else if (Status added = add(record); !added.ok()) {
      return std::move(added).error().with_offset(record.offset);
    }
  }
  return is_footer;
}

/// The quorum stores kraft.version in a control record, not in a FEATURE_LEVEL_RECORD.
Result<bool> MetadataReplayer::replay_control(const RecordView& record) {
  ONCELOG_TRY_ASSIGN(const ControlType type, decode_control_type(record.key));
  if (type != ControlType::kKraftVersion) return type == ControlType::kSnapshotFooter;
  ByteReader in(record.value.value_or(std::span<const std::byte>()));
  in.bytes(sizeof(std::int16_t));  // the record's own version
  const auto level = in.big_endian<std::int16_t>();
  if (!in.ok())
    return make_error(ErrorCode::kInvalidRecord, "malformed KRAFT_VERSION control record");
  set_feature("kraft.version", level);
  return false;
}

Status MetadataReplayer::add(const RecordView& stored) {
  ONCELOG_TRY_ASSIGN(MetadataRecord record,
                     decode_metadata_record(stored.value.value_or(std::span<const std::byte>())));
  if (record.fields.is_null()) {
    if (is_about_acls(record.type) || is_about_credentials(record.type))
      image_.skipped_security_record = record.name;
    return unknown_ == UnknownRecords::kSkip ? Status() : unknown_record(record);
  }
  if (is_one_of(record.type, {MetadataType::kBeginTransaction, MetadataType::kAbortTransaction})) {
    in_transaction_ = record.type == MetadataType::kBeginTransaction;
    pending_.clear();
    return {};
  }
  if (record.type == MetadataType::kEndTransaction) {
    in_transaction_ = false;
    for (const MetadataRecord& committed : std::exchange(pending_, {}))
      ONCELOG_TRY(apply(committed));
    return {};
  }
  if (!in_transaction_) return apply(record);
  pending_.push_back(std::move(record));
  return {};
}

Status MetadataReplayer::apply(const MetadataRecord& record) {
  using enum MetadataType;
  const MetadataType type = record.type;
  const Json& fields = record.fields;
  if (is_one_of(type, {kPartition, kPartitionChange, kRemoveTopic})) return change_topic(record);
  if (is_one_of(type, {kRegisterBroker, kUnregisterBroker, kFenceBroker, kUnfenceBroker,
                       kBrokerRegistrationChange}))
    change_broker(record);
  if (type == kTopic) add_topic(fields);
  if (type == kConfig) configure(fields);
  if (type == kClearElr) clear_eligible_leaders(fields);
  if (type == kProducerIds) image_.next_producer_id = fields["nextProducerId"].as_integer();
  if (type == kFeatureLevel)
    set_feature(std::string(fields["name"].as_string()), fields["featureLevel"].as_integer());
  if (type == kRegisterController)
    image_.controllers[int32_of(fields["controllerId"])] = endpoints_of(fields);
  if (type == kUnregisterController) image_.controllers.erase(int32_of(fields["controllerId"]));
  if (is_about_acls(type)) change_acl(record);
  if (is_about_credentials(type)) change_credential(record);
  if (type == kClientQuota) change_quota(fields);
  if (type == kDelegationToken) image_.delegation_tokens.emplace(fields["tokenId"].as_string());
  if (type == kRemoveDelegationToken)
    image_.delegation_tokens.erase(std::string(fields["tokenId"].as_string()));
  return {};
}

void MetadataReplayer::change_acl(const MetadataRecord& record) {
  const TopicId id = uuid_of(record.fields["id"]);
  if (auto earlier = image_.acls.extract(id))
    delta_.security.acls.push_back({std::move(earlier.mapped()), false});
  if (record.type == MetadataType::kRemoveAccessControlEntry) return;
  const Acl& added = image_.acls[id] = acl_of(record.fields);
  delta_.security.acls.push_back({added, true});
}

void MetadataReplayer::change_credential(const MetadataRecord& record) {
  const ScramUser user{record.fields["name"].as_string(),
                       code_of<ScramMechanism>(record.fields["mechanism"])};
  if (record.type == MetadataType::kRemoveUserScramCredential) {
    image_.scram_credentials.erase(user);
    delta_.security.credentials[user] = std::nullopt;
    return;
  }
  const ScramCredential credential{record.secrets.at(0), record.secrets.at(1), record.secrets.at(2),
                                   int32_of(record.fields["iterations"])};
  image_.scram_credentials[user] = credential;
  delta_.security.credentials[user] = credential;
}

void MetadataReplayer::change_quota(const Json& fields) {
  QuotaEntity entity;
  for (const Json& part : fields["entity"].items()) {
    std::optional<std::string>& name = entity[std::string(part["entityType"].as_string())];
    if (part["entityName"].is_string()) name = part["entityName"].as_string();
  }
  std::map<std::string, double>& values = image_.quotas[entity];
  const std::string key(fields["key"].as_string());
  if (fields["remove"].as_bool()) {
    values.erase(key);
  } else {
    values[key] = double_of(fields["value"]);
  }
  if (values.empty()) image_.quotas.erase(entity);
}

void MetadataReplayer::add_topic(const Json& fields) {
  const std::string name(fields["name"].as_string());
  ClusterTopic& topic = image_.topics[name];
  image_.topic_names.erase(topic.id);
  topic.id = uuid_of(fields["topicId"]);
  topic.partitions.clear();
  delta_.changed_partitions.erase(name);
  image_.topic_names[topic.id] = name;
  if (auto early = early_configs_.extract(name)) {
    topic.config = std::move(early.mapped());
    delta_.reconfigured_topics.insert(name);
  }
}

Status MetadataReplayer::change_topic(const MetadataRecord& record) {
  const TopicId id = uuid_of(record.fields["topicId"]);
  const auto found = image_.topic_names.find(id);
  if (found == image_.topic_names.end())
    return corrupt_metadata(text("{} for unknown topic id {}", record.name, format_topic_id(id)));
  const std::string& name = found->second;
  if (record.type != MetadataType::kRemoveTopic) return change_partition(name, record);
  delta_.deleted_topics.push_back({name, id});
  delta_.changed_partitions.erase(name);
  delta_.reconfigured_topics.erase(name);
  image_.topics.erase(name);
  image_.topic_names.erase(found);
  return {};
}

Status MetadataReplayer::change_partition(const std::string& topic, const MetadataRecord& record) {
  constexpr std::int64_t kSameLeader = -2;
  const Json& fields = record.fields;
  const std::int32_t number = int32_of(fields["partitionId"]);
  const bool is_change = record.type == MetadataType::kPartitionChange;
  if (is_change && image_.find_partition(topic, number) == nullptr)
    return corrupt_metadata(text("{} for unknown partition {}-{}", record.name, topic, number));
  ClusterPartition& partition = image_.topics[topic].partitions[number];
  if (!is_change) partition = {};
  delta_.changed_partitions[topic].insert(number);
  assign_nodes(partition.replicas, fields["replicas"]);
  assign_nodes(partition.isr, fields["isr"]);
  assign_nodes(partition.adding_replicas, fields["addingReplicas"]);
  assign_nodes(partition.removing_replicas, fields["removingReplicas"]);
  assign_nodes(partition.eligible_leaders, fields["eligibleLeaderReplicas"]);
  assign_nodes(partition.last_known_leaders, fields["lastKnownElr"]);
  assign_directories(partition.directories, fields["directories"]);
  if (const std::int64_t state = fields["leaderRecoveryState"].as_integer(-1); state >= 0)
    partition.is_recovering = state != 0;
  // A change record has no epochs. Each one increments the partition epoch, and one that names a
  // leader, even the same one, also the leader epoch.
  partition.partition_epoch = static_cast<std::int32_t>(
      fields["partitionEpoch"].as_integer(std::int64_t{partition.partition_epoch} + 1));
  const std::int64_t leader = fields["leader"].as_integer(kSameLeader);
  if (leader == kSameLeader) return {};
  partition.leader = static_cast<std::int32_t>(leader);
  partition.leader_epoch = static_cast<LeaderEpoch>(
      fields["leaderEpoch"].as_integer(std::int64_t{partition.leader_epoch} + 1));
  return {};
}

void MetadataReplayer::clear_eligible_leaders(const std::string& name, ClusterTopic& topic) {
  for (auto& [number, partition] : topic.partitions) {
    if (partition.eligible_leaders.empty() && partition.last_known_leaders.empty()) continue;
    partition.eligible_leaders.clear();
    partition.last_known_leaders.clear();
    ++partition.partition_epoch;
    delta_.changed_partitions[name].insert(number);
  }
}

/// An empty name means every topic.
void MetadataReplayer::clear_eligible_leaders(const Json& fields) {
  const std::string only(fields["topicName"].as_string());
  if (only.empty()) {
    for (auto& [name, topic] : image_.topics)
      clear_eligible_leaders(name, topic);
  } else if (const auto found = image_.topics.find(only); found != image_.topics.end()) {
    clear_eligible_leaders(only, found->second);
  }
}

void MetadataReplayer::configure(const Json& fields) {
  constexpr std::int64_t kOfTopic = 2;
  constexpr std::int64_t kOfBroker = 4;
  constexpr std::int64_t kOfGroup = 32;
  const std::int64_t type = fields["resourceType"].as_integer();
  const std::string resource(fields["resourceName"].as_string());
  TopicConfig* config = nullptr;
  if (type == kOfBroker) {
    config = &image_.broker_configs[resource];
    delta_.broker_configs_changed = true;
  } else if (type == kOfGroup) {
    config = &image_.group_configs[resource];
  } else if (type != kOfTopic) {
    return;
  } else if (const auto topic = image_.topics.find(resource); topic != image_.topics.end()) {
    config = &topic->second.config;
    delta_.reconfigured_topics.insert(resource);
  } else {
    config = &early_configs_[resource];
  }
  const std::string key(fields["name"].as_string());
  if (fields["value"].is_null()) {
    config->erase(key);
  } else {
    (*config)[key] = fields["value"].as_string();
  }
  if (type == kOfGroup && config->empty()) image_.group_configs.erase(resource);
}

void MetadataReplayer::change_broker(const MetadataRecord& record) {
  const Json& fields = record.fields;
  const std::int32_t node = int32_of(fields[fields.find("id") != nullptr ? "id" : "brokerId"]);
  delta_.brokers_changed = true;
  if (record.type == MetadataType::kRegisterBroker)
    image_.brokers[node] = registered_broker(fields);
  if (record.type == MetadataType::kUnregisterBroker) image_.brokers.erase(node);
  const auto found = image_.brokers.find(node);
  if (found == image_.brokers.end()) return;
  ClusterBroker& broker = found->second;
  if (record.type == MetadataType::kFenceBroker) broker.is_fenced = true;
  if (record.type == MetadataType::kUnfenceBroker) broker.is_fenced = false;
  if (record.type != MetadataType::kBrokerRegistrationChange) return;
  // 0 and an empty list mean no change.
  if (const std::int64_t fenced = fields["fenced"].as_integer(); fenced != 0)
    broker.is_fenced = fenced > 0;
  if (fields["inControlledShutdown"].as_integer() > 0) broker.in_controlled_shutdown = true;
  if (!fields["logDirs"].items().empty()) assign_directories(broker.directories, fields["logDirs"]);
}

void MetadataReplayer::set_feature(const std::string& name, std::int64_t level) {
  delta_.features_changed = true;
  if (level == 0) {
    image_.features.erase(name);
  } else {
    image_.features[name] = static_cast<std::int16_t>(level);
  }
}

MetadataDelta compare_images(const ClusterMetadata& before, const ClusterMetadata& after) {
  MetadataDelta delta;
  for (const auto& [id, name] : before.topic_names) {
    if (!after.topic_names.contains(id)) delta.deleted_topics.push_back({name, id});
  }
  const ClusterTopic none;
  for (const auto& [name, topic] : after.topics) {
    const auto earlier = before.topics.find(name);
    const bool is_same = earlier != before.topics.end() && earlier->second.id == topic.id;
    compare_topics(name, is_same ? earlier->second : none, topic, delta);
  }
  delta.brokers_changed = before.brokers != after.brokers;
  delta.broker_configs_changed = before.broker_configs != after.broker_configs;
  delta.features_changed = before.features != after.features;
  delta.security = security_difference(before.acls, after.acls, before.scram_credentials,
                                       after.scram_credentials);
  return delta;
}

}  // namespace oncelog::tools
