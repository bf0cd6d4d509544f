// The CreateTopics requests for __consumer_offsets and __transaction_state.
#include "tools/broker/coordination/internal_topics.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "tools/broker/controller_client/forwarder.h"
#include "tools/broker/coordination/routing.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

CreateTopicsRequest::Topic definition_of(const Node& broker, KeyType type) {
  const ClusterOptions& cluster = cluster_options(broker);
  const bool is_offsets = type == KeyType::kGroup;
  const std::int32_t replicas =
      is_offsets ? cluster.offsets_replication_factor : cluster.transaction_replication_factor;
  const std::int32_t segment_bytes =
      is_offsets ? cluster.offsets_segment_bytes : cluster.transaction_segment_bytes;
  CreateTopicsRequest::Topic topic;
  topic.name = internal_topic(type);
  topic.partitions =
      is_offsets ? broker.options().offsets_partitions : broker.options().transaction_partitions;
  topic.replicas = static_cast<std::int16_t>(std::min<std::int32_t>(replicas, INT16_MAX));
  topic.configs = {{"cleanup.policy", "compact"},
                   {"compression.type", is_offsets ? "producer" : "uncompressed"},
                   {"segment.bytes", std::to_string(segment_bytes)}};
  if (!is_offsets) {
    topic.configs.push_back({"min.insync.replicas", std::to_string(cluster.transaction_min_isr)});
    topic.configs.push_back({"unclean.leader.election.enable", "false"});
  }
  return topic;
}

std::string reason_for(KeyType type, const CreateTopicsResponse::Topic& refused) {
  std::string reason = refused.message.value_or(error_name(refused.error));
  if (refused.error == KafkaError::kTopicAuthorizationFailed ||
      refused.error == KafkaError::kClusterAuthorizationFailed) {
    return reason +
           " Grant this broker's principal Create on the cluster, or add it to super.users";
  }
  if (refused.error != KafkaError::kInvalidReplicationFactor) return reason;
  return text("{} Start more brokers, or lower {}.replication.factor", reason,
              type == KeyType::kGroup ? "offsets.topic" : "transaction.state.log");
}

}  // namespace

std::string InternalTopicCreator::create(KeyType type) {
  const std::string name = internal_topic(type);
  if (type == KeyType::kSharePartition)
    return name + " does not exist, and only Java brokers create it";
  const auto created = [this, type, name](const CreateTopicsResponse::Topic& outcome) {
    if (outcome.error == KafkaError::kNone || outcome.error == KafkaError::kTopicAlreadyExists) {
      refusals_.erase(name);
      return;
    }
    const std::string refusal = text("cannot create {}: {}", name, reason_for(type, outcome));
    if (std::exchange(refusals_[name], refusal) != refusal)
      log_event(Level::kWarn, "internal_topic_refused", name, refusal);
  };
  forwarder_.create_topic(definition_of(broker_, type), guard(lifetime_, created));
  const auto refusal = refusals_.find(name);
  return refusal == refusals_.end() ? name + " is being created" : refusal->second;
}

}  // namespace oncelog::tools::broker
