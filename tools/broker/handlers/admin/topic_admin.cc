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
#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/settings/broker_settings.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/text.h"
#include "tools/metadata/metadata_record.h"

namespace oncelog::tools::broker {
namespace {

using Continue = std::function<void()>;

/// Calls `each(i, next)` for `i` from `from` to `count` - 1, each after the previous one has
/// called `next`, and then `end`.
void one_by_one(Loop& loop, std::size_t count,
                const std::function<void(std::size_t, const Continue&)>& each, const Continue& end,
                std::size_t from = 0) {
  if (from == count) return end();
  // Posted, so that immediate responses do not recurse.
  each(from,
       [=, &loop] { loop.post([=, &loop] { one_by_one(loop, count, each, end, from + 1); }); });
}

/// Refuses names that occur twice, and calls `handle` for the other topics of the request.
template <class Request, class Response, class Handle>
void for_each_topic(AdminServices& broker, Request request, const Reply<Response>& reply,
                    Handle handle) {
  const auto name_of = [](const auto& topic) { return topic.name; };
  const std::set<std::string> repeated = repeated_keys(request.topics, name_of);
  drop_repeated(request.topics, name_of);
  const auto asked = std::make_shared<const Request>(std::move(request));
  const auto response = std::make_shared<Response>();
  for (const auto& topic : asked->topics) {
    auto& result = response->topics.emplace_back();
    result.name = topic.name;
    if (repeated.contains(topic.name))
      report(result, {KafkaError::kInvalidRequest, "duplicate topic name"});
  }
  const auto each = [&broker, asked, response, handle](std::size_t i, const Continue& next) {
    if (response->topics[i].error != KafkaError::kNone) return next();
    handle(broker, asked->topics[i], asked->validate_only, response->topics[i], next);
  };
  one_by_one(broker.loop(), asked->topics.size(), each,
             [response, reply] { reply(std::move(*response)); });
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
                CreateTopicsResponse::Topic& result, const Continue& next) {
  TopicEntry entry{topic.partitions == -1 ? broker.options().partitions : topic.partitions};
  if (!topic.assignments.empty())
    entry.partitions = static_cast<std::int32_t>(topic.assignments.size());
  for (const NamedValue& config : topic.configs)
    entry.config[config.name] = config.value.value_or("");
  report(result, check_creation(broker, topic, entry));
  if (result.error != KafkaError::kNone) return next();
  const auto respond = [&broker, &result, entry, next](const Status& created) {
    report(result, refusal_of(created, KafkaError::kInvalidTopic));
    if (!created.ok()) return next();
    if (const Topic* const found = broker.topics().find(result.name)) result.id = found->id;
    result.partitions = entry.partitions;
    result.replicas = 1;
    // Unlike DescribeConfigs, this response has the values as they were given.
    for (const auto& config : describe_topic_config(broker.options(), entry.config))
      result.configs.push_back({config.name, config.synonyms.at(0).value, false, config.source});
    next();
  };
  if (validate_only) return respond({});
  broker.topic_changes().create(topic.name, entry, respond);
}

void extend_one(AdminServices& broker, const CreatePartitionsRequest::Topic& topic,
                bool validate_only, CreatePartitionsResponse::Topic& result, const Continue& next) {
  TopicChanges& topics = broker.topic_changes();
  const auto respond = [&result, next](const Status& status) {
    report(result, refusal_of(status, KafkaError::kInvalidPartitions));
    next();
  };
  if (const Status valid = topics.check_extension(topic.name, topic.partitions); !valid.ok())
    return respond(valid);
  const std::size_t added = static_cast<std::size_t>(topic.partitions) -
                            broker.topics().all().at(topic.name).partitions.size();
  if (topic.assignments &&
      *topic.assignments != std::vector(added, std::vector{broker.options().node_id})) {
    report(result, invalid_assignment(broker.options()));
    return next();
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
                 [excess](AdminServices&, const auto&, bool, auto& result, const Continue& next) {
                   report(result, excess);
                   next();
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
  const auto each = [&broker, response](std::size_t i, const Continue& next) {
    DeleteTopicsResponse::Topic& result = response->topics[i];
    if (result.error == KafkaError::kNone && broker.topics().name_of(result.id) == nullptr)
      report(result, {KafkaError::kUnknownTopicOrPartition, "the topic was deleted concurrently"});
    if (result.error != KafkaError::kNone) return next();
    broker.topic_changes().remove(result.name, [&broker, &result, next](const Status& status) {
      if (broker.topics().find(result.name) == nullptr && broker.coordination().has_coordinators())
        broker.coordination().transactions()->forget_absent(result.name);
      report(result, refusal_of(status, KafkaError::kInvalidTopic));
      next();
    });
  };
  one_by_one(broker.loop(), response->topics.size(), each,
             [response, reply] { reply(std::move(*response)); });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
