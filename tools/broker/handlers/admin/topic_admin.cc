// CreateTopics, DeleteTopics and CreatePartitions. Checks are made in Kafka's order, which decides
// the error of a request that breaks several rules.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/net/countdown.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/metadata/metadata_record.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

using Continue = std::function<void()>;

/// Refuses names that occur twice, and calls `handle` for all other topics of the request at once.
template <class Request, class Response, class Handle>
void for_each_topic(AdminServices& broker, Request request, const Reply<Response>& reply,
                    Handle handle) {
  const auto name_of = [](const auto& topic) { return topic.name; };
  const std::set<std::string> repeated = repeated_keys(request.topics, name_of);
  drop_repeated(request.topics, name_of);
  const auto response = std::make_shared<Response>();
  for (const auto& topic : request.topics) {
    auto& result = response->topics.emplace_back();
    result.name = topic.name;
    if (repeated.contains(topic.name))
      report(result, {KafkaError::kInvalidRequest, "duplicate topic name"});
  }
  const Countdown handled([response, reply] { reply(std::move(*response)); });
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    if (response->topics[i].error != KafkaError::kNone) continue;
    handle(broker, request.topics[i], request.validate_only, response->topics[i], handled.add());
  }
  handled.start();
}

Refusal invalid_assignment(const BrokerOptions& options) {
  return {KafkaError::kInvalidReplicaAssignment,
          text("each new partition must be assigned once, and only to broker {}", options.node_id)};
}

Refusal check_assignments(const CreateTopicsRequest::Topic& topic, const BrokerOptions& options) {
  if (topic.partitions != -1 || topic.replicas != -1) {
    return {KafkaError::kInvalidRequest,
            "replica assignments cannot be combined with a partition count or replication factor"};
  }
  std::set<std::int32_t> seen;
  for (const CreateTopicsRequest::Assignment& one : topic.assignments) {
    const bool in_range = one.partition >= 0 && one.partition < std::ssize(topic.assignments);
    if (!in_range || !seen.insert(one.partition).second ||
        one.brokers != std::vector{options.node_id})
      return invalid_assignment(options);
  }
  return {};
}

Refusal check_counts(const CreateTopicsRequest::Topic& topic) {
  const bool is_factor = topic.replicas == -1 || topic.replicas >= 1;
  if (is_factor && topic.partitions != -1 && topic.partitions < 1) {
    return {KafkaError::kInvalidPartitions,
            text("partition count must be positive, got {}", topic.partitions)};
  }
  if (is_factor && topic.replicas <= 1) return {};
  return {KafkaError::kInvalidReplicationFactor,
          text("replication factor must be 1, got {}", topic.replicas)};
}

Refusal check_creation(AdminServices& broker, const CreateTopicsRequest::Topic& topic,
                       const TopicEntry& entry) {
  const TopicChanges& topics = broker.topic_changes();
  const BrokerOptions& options = broker.options();
  Status name = topics.check_new(topic.name, {1});
  if (name.ok()) name = topics.check_conflicts(topic.name);
  if (!name.ok())
    return refusal_of(name, topic.name == kMetadataTopic ? KafkaError::kInvalidRequest
                                                         : KafkaError::kInvalidTopic);
  for (const NamedValue& config : topic.configs) {
    if (!config.value) return {KafkaError::kInvalidConfig, text("null value for {}", config.name)};
  }
  if (const Status valid = topics.check_new(topic.name, {1, entry.config}); !valid.ok())
    return refusal_of(valid, KafkaError::kInvalidConfig);
  Refusal layout =
      topic.assignments.empty() ? check_counts(topic) : check_assignments(topic, options);
  if (layout.error != KafkaError::kNone) return layout;
  const Status size = topics.check_new(topic.name, {entry.partitions});
  return refusal_of(size.ok() ? topics.check_room(entry.partitions) : size,
                    KafkaError::kPolicyViolation);
}

void create_one(AdminServices& broker, const CreateTopicsRequest::Topic& topic, bool validate_only,
                CreateTopicsResponse::Topic& result, const Continue& end) {
  TopicEntry entry{topic.partitions == -1 ? broker.options().partitions : topic.partitions};
  if (!topic.assignments.empty())
    entry.partitions = static_cast<std::int32_t>(topic.assignments.size());
  for (const NamedValue& config : topic.configs)
    entry.config[config.name] = config.value.value_or("");
  report(result, check_creation(broker, topic, entry));
  if (result.error != KafkaError::kNone) return end();
  const auto respond = [&broker, &result, entry, end](const Status& created) {
    report(result, refusal_of(created, KafkaError::kInvalidTopic));
    if (!created.ok()) return end();
    if (const Topic* const found = broker.topics().find(result.name)) result.id = found->id;
    result.partitions = entry.partitions;
    result.replicas = 1;
    // Unlike DescribeConfigs, this response has the values as they were given.
    for (const auto& config : describe_topic_config(broker.options(), entry.config))
      result.configs.push_back({config.name, config.synonyms.at(0).value, false, config.source});
    end();
  };
  if (validate_only) return respond({});
  broker.topic_changes().create(topic.name, entry, respond);
}

void extend_one(AdminServices& broker, const CreatePartitionsRequest::Topic& topic,
                bool validate_only, CreatePartitionsResponse::Topic& result, const Continue& end) {
  TopicChanges& topics = broker.topic_changes();
  const auto respond = [&result, end](const Status& status) {
    report(result, refusal_of(status, KafkaError::kInvalidPartitions));
    end();
  };
  if (const Status valid = topics.check_extension(topic.name, topic.partitions); !valid.ok())
    return respond(valid);
  const std::size_t added = static_cast<std::size_t>(topic.partitions) -
                            broker.topics().all().at(topic.name).partitions.size();
  if (topic.assignments &&
      *topic.assignments != std::vector(added, std::vector{broker.options().node_id})) {
    report(result, invalid_assignment(broker.options()));
    return end();
  }
  if (validate_only) return respond({});
  topics.extend(topic.name, topic.partitions, respond);
}

/// The name and id of a topic to delete, or the reason why it cannot be identified.
DeleteTopicsResponse::Topic resolve_target(const Topics& topics, const TopicReference& target,
                                           bool is_repeated) {
  DeleteTopicsResponse::Topic result{.name = target.name.value_or(""), .id = target.id};
  if (is_repeated || target.name.has_value() == (target.id != kNoTopicId)) {
    report(result, {KafkaError::kInvalidRequest, "specify each topic once, by either name or id"});
  } else if (const Topic* const topic = topics.find(result.name)) {
    result.id = topic->id;
  } else if (const std::string* const name = topics.name_of(target.id)) {
    result.name = *name;
  } else {
    report(result,
           {target.name ? KafkaError::kUnknownTopicOrPartition : KafkaError::kUnknownTopicId,
            "the topic does not exist"});
  }
  return result;
}

std::vector<DeleteTopicsResponse::Topic> resolve_targets(const Topics& topics,
                                                         std::vector<TopicReference> targets) {
  const auto key_of = [](const TopicReference& target) {
    return std::pair(target.name, target.id);
  };
  const auto repeated = repeated_keys(targets, key_of);
  drop_repeated(targets, key_of);
  std::vector<DeleteTopicsResponse::Topic> results;
  std::map<TopicId, std::size_t> positions;
  for (const TopicReference& target : targets) {
    DeleteTopicsResponse::Topic result =
        resolve_target(topics, target, repeated.contains(key_of(target)));
    if (result.error == KafkaError::kNone && !positions.emplace(result.id, results.size()).second) {
      report(results[positions[result.id]],
             {KafkaError::kInvalidRequest, "the topic is specified by both name and id"});
    } else {
      results.push_back(std::move(result));
    }
  }
  return results;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the API table passes requests by value.

void create_topics(AdminServices& broker, const RequestContext&, CreateTopicsRequest request,
                   Reply<CreateTopicsResponse> reply) {
  // Kafka's bound on the work of one request also bounds the configurations in the response.
  const BrokerOptions& options = broker.options();
  std::int64_t partitions = 0;
  for (const CreateTopicsRequest::Topic& topic : request.topics)
    partitions += std::max<std::int64_t>({1, topic.partitions, std::ssize(topic.assignments)});
  if (partitions <= options.partitions_max)
    return for_each_topic(broker, std::move(request), reply, create_one);
  const Refusal excess{KafkaError::kPolicyViolation,
                       text("a request can create at most {} partitions, got {}",
                            options.partitions_max, partitions)};
  for_each_topic(broker, std::move(request), reply,
                 [excess](AdminServices&, const auto&, bool, auto& result, const Continue& end) {
                   report(result, excess);
                   end();
                 });
}

void create_partitions(AdminServices& broker, const RequestContext&,
                       CreatePartitionsRequest request, Reply<CreatePartitionsResponse> reply) {
  for_each_topic(broker, std::move(request), reply, extend_one);
}

void delete_topics(AdminServices& broker, const RequestContext& context,
                   DeleteTopicsRequest request, Reply<DeleteTopicsResponse> reply) {
  for (std::string& name : request.topics)
    request.targets.push_back({std::move(name)});
  const auto response = std::make_shared<DeleteTopicsResponse>();
  if (!broker.options().delete_topics) {
    // This precedes authorization, so the response only repeats the request.
    const KafkaError error =
        context.version < 3 ? KafkaError::kInvalidRequest : KafkaError::kTopicDeletionDisabled;
    for (const TopicReference& target : request.targets) {
      response->topics.push_back(
          {target.name.value_or(""), error, "delete.topic.enable is false", target.id});
    }
    return reply(std::move(*response));
  }
  response->topics = resolve_targets(broker.topics(), std::move(request.targets));
  const Countdown removed([response, reply] { reply(std::move(*response)); });
  for (DeleteTopicsResponse::Topic& result : response->topics) {
    if (result.error != KafkaError::kNone) continue;
    const auto respond = [&broker, &result, end = removed.add()](const Status& status) {
      if (broker.topics().find(result.name) == nullptr && broker.coordination().has_coordinators())
        broker.coordination().transactions()->forget_absent(result.name);
      report(result, refusal_of(status, KafkaError::kInvalidTopic));
      end();
    };
    broker.topic_changes().remove(result.name, respond);
  }
  removed.start();
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
