// Validates each request as Kafka's controller does, with the same errors in the same order.
#include "tools/torture/cluster/controller/model_requests.h"

#include <algorithm>
#include <set>
#include <utility>

namespace oncelog::tools::broker::simulation {
namespace {

bool has_current_epoch(const ControllerModel& model, NodeId node, std::int64_t epoch) {
  const ModelBroker* const broker = model.find_broker(node);
  return broker != nullptr && broker->epoch == epoch;
}

KafkaError check_known(const ControllerModel& model, const TopicPartition& name) {
  if (name.topic.empty()) return KafkaError::kUnknownTopicId;
  return model.find(name) == nullptr ? KafkaError::kUnknownTopicOrPartition : KafkaError::kNone;
}

NodeIds proposed_isr(const AlterPartitionRequest::Partition& proposal) {
  NodeIds isr;
  for (const AlterPartitionRequest::Member& member : proposal.isr)
    isr.push_back(member.broker);
  return isr;
}

KafkaError check_proposal(const ControllerModel& model, NodeId sender, const TopicPartition& name,
                          const AlterPartitionRequest::Partition& proposal) {
  if (const KafkaError error = check_known(model, name); error != KafkaError::kNone) return error;
  const ModelPartition& current = model.at(name);
  if (proposal.leader_epoch > current.leader_epoch ||
      proposal.partition_epoch > current.partition_epoch)
    return KafkaError::kNotController;
  if (proposal.leader_epoch < current.leader_epoch) return KafkaError::kFencedLeaderEpoch;
  if (sender != current.leader) return KafkaError::kInvalidRequest;
  if (proposal.partition_epoch < current.partition_epoch) return KafkaError::kInvalidUpdateVersion;
  const NodeIds isr = proposed_isr(proposal);
  const bool is_valid = without_nodes(isr, current.replicas).empty() && has_node(isr, sender) &&
                        std::set(isr.begin(), isr.end()).size() == isr.size();
  if (!is_valid || (proposal.is_recovering && (isr.size() > 1 || !current.is_recovering)))
    return KafkaError::kInvalidRequest;
  for (const AlterPartitionRequest::Member& member : proposal.isr) {
    const ModelBroker& broker = model.state().brokers.at(member.broker);
    const bool is_stale = member.broker_epoch >= 0 && member.broker_epoch != broker.epoch;
    if (is_stale || !broker.is_active()) return KafkaError::kIneligibleReplica;
  }
  return KafkaError::kNone;
}

AlterPartitionResponse::Partition apply_proposal(ControllerModel& model, NodeId sender,
                                                 const TopicPartition& name,
                                                 const AlterPartitionRequest::Partition& proposal) {
  const KafkaError error = check_proposal(model, sender, name, proposal);
  model.trace().line("controller: broker {} proposes isr {} for {} at epoch {}.{}: error {}",
                     sender, list_text(proposed_isr(proposal)), to_string(name),
                     proposal.leader_epoch, proposal.partition_epoch, static_cast<int>(error));
  if (error != KafkaError::kNone) return {name.partition, error};
  ModelPartition wanted = model.at(name);
  wanted.isr = proposed_isr(proposal);
  wanted.is_recovering = proposal.is_recovering;
  model.change_partition(name, std::move(wanted), model.rules_for(name));
  const ModelPartition& next = model.at(name);
  if (next.leader != sender) return {name.partition, KafkaError::kNewLeaderElected};
  return {name.partition, KafkaError::kNone,  next.leader,         next.leader_epoch,
          next.isr,       next.is_recovering, next.partition_epoch};
}

KafkaError assign_directory(ControllerModel& model, NodeId sender, const TopicPartition& name,
                            const TopicId& directory) {
  if (const KafkaError error = check_known(model, name); error != KafkaError::kNone) return error;
  ModelPartition wanted = model.at(name);
  const auto replica = std::ranges::find(wanted.replicas, sender);
  if (replica == wanted.replicas.end()) return KafkaError::kNotLeaderOrFollower;
  wanted.directories.at(static_cast<std::size_t>(replica - wanted.replicas.begin())) = directory;
  const bool is_online =
      std::ranges::count(model.state().brokers.at(sender).directories, directory) > 0;
  model.trace().line("controller: broker {} assigns {} to {} directory", sender, to_string(name),
                     is_online ? "an online" : "an offline");
  if (!is_online) std::erase(wanted.isr, sender);
  model.change_partition(name, std::move(wanted), model.rules_for(name));
  return KafkaError::kNone;
}

/// Empty if there are too few brokers. Each partition begins with an active one.
std::vector<NodeIds> place_replicas(const ControllerModel& model,
                                    const CreateTopicsRequest::Topic& topic) {
  std::vector<NodeIds> placement;
  for (const CreateTopicsRequest::Assignment& assignment : topic.assignments)
    placement.push_back(assignment.brokers);
  if (!placement.empty()) return placement;
  NodeIds active;
  NodeIds inactive;
  for (const auto& [node, broker] : model.state().brokers)
    (broker.is_active() ? active : inactive).push_back(node);
  const auto replicas = static_cast<std::size_t>(std::max<std::int16_t>(topic.replicas, 1));
  if (active.empty() || active.size() + inactive.size() < replicas) return {};
  for (std::int32_t index = 0; index < std::max(topic.partitions, 1); ++index) {
    NodeIds& nodes = placement.emplace_back(active);
    nodes.insert(nodes.end(), inactive.begin(), inactive.end());
    nodes.resize(replicas);
    std::rotate(active.begin(), active.begin() + 1, active.end());
  }
  return placement;
}

KafkaError create_placed_topic(ControllerModel& model, const CreateTopicsRequest::Topic& topic) {
  if (model.state().topics.contains(topic.name)) return KafkaError::kTopicAlreadyExists;
  const std::vector<NodeIds> placement = place_replicas(model, topic);
  if (placement.empty()) return KafkaError::kInvalidReplicationFactor;
  ConfigValues config;
  for (const NamedValue& setting : topic.configs)
    config[setting.name] = setting.value.value_or("");
  return model.create_topic(topic.name, placement, config) ? KafkaError::kNone
                                                           : KafkaError::kInvalidReplicaAssignment;
}

}  // namespace

AlterPartitionResponse model_alter_partition(ControllerModel& model,
                                             const AlterPartitionRequest& request) {
  if (!has_current_epoch(model, request.broker, request.broker_epoch))
    return {KafkaError::kStaleBrokerEpoch};
  AlterPartitionResponse response;
  for (const auto& topic : request.topics) {
    auto& results = response.topics.emplace_back();
    results.id = topic.id;
    for (const AlterPartitionRequest::Partition& proposal : topic.partitions) {
      const TopicPartition name{model.topic_name(topic.id), proposal.partition};
      results.partitions.push_back(apply_proposal(model, request.broker, name, proposal));
    }
  }
  model.commit();
  return response;
}

AssignReplicasToDirsResponse model_assign_directories(ControllerModel& model,
                                                      const AssignReplicasToDirsRequest& request) {
  if (!has_current_epoch(model, request.broker, request.broker_epoch))
    return {KafkaError::kStaleBrokerEpoch};
  AssignReplicasToDirsResponse response;
  for (const auto& directory : request.directories) {
    response.directories.push_back({directory.id});
    for (const auto& topic : directory.topics) {
      auto& results = response.directories.back().topics.emplace_back();
      results.id = topic.id;
      for (const AssignReplicasToDirsRequest::Partition& assigned : topic.partitions) {
        const TopicPartition name{model.topic_name(topic.id), assigned.partition};
        results.partitions.push_back(
            {name.partition, assign_directory(model, request.broker, name, directory.id)});
      }
    }
  }
  model.commit();
  return response;
}

AllocateProducerIdsResponse model_allocate_ids(ControllerModel& model,
                                               const AllocateProducerIdsRequest& request) {
  if (!has_current_epoch(model, request.broker, request.broker_epoch))
    return {KafkaError::kStaleBrokerEpoch};
  return {KafkaError::kNone, model.allocate_producer_ids(request.broker),
          model.options().producer_id_block};
}

CreateTopicsResponse model_create_topics(ControllerModel& model,
                                         const CreateTopicsRequest& request) {
  CreateTopicsResponse response;
  for (const CreateTopicsRequest::Topic& topic : request.topics) {
    CreateTopicsResponse::Topic& result = response.topics.emplace_back();
    result.name = topic.name;
    result.error = create_placed_topic(model, topic);
    if (result.error != KafkaError::kNone) continue;
    const ModelTopic& created = model.state().topics.at(topic.name);
    result.id = created.id;
    result.partitions = static_cast<std::int32_t>(created.partitions.size());
    result.replicas = static_cast<std::int16_t>(created.partitions.front().replicas.size());
  }
  return response;
}

}  // namespace oncelog::tools::broker::simulation
