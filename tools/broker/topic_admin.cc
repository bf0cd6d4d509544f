// CreateTopics, DeleteTopics, CreatePartitions: one after another, then one answer.
#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/handlers.h"

namespace oncelog::tools::broker {
namespace {

/// Calls `each(i, done)` for 0 to `count` - 1, the next one after `done` was called, then `end`.
void one_by_one(Loop& loop, std::size_t count,
                std::function<void(std::size_t, std::function<void()>)> each,
                std::function<void()> end, std::size_t from = 0) {
  if (from == count) return end();
  // Posted, not called: an answer at once would go one level deeper each time.
  each(from,
       [=, &loop] { loop.post([=, &loop] { one_by_one(loop, count, each, end, from + 1); }); });
}

/// What is wrong with a request is told with a message.
template <class Answered>
void refuse(Answered& answered, KafkaError error, std::string why) {
  answered.error = error;
  answered.message = std::move(why);
}

template <class Answered>
void tell(Answered& answered, const Status& status, KafkaError invalid) {
  if (status.ok()) return;
  const bool is_invalid = status.error().code == ErrorCode::kInvalidArgument;
  refuse(answered, is_invalid ? invalid : error_of(status), to_string(status.error()));
}

/// How many partitions a topic is to have; 0 when the request contradicts itself.
std::int32_t partitions_of(const CreateTopicsRequest::Topic& topic, const BrokerOptions& options,
                           CreateTopicsResponse::Topic& answered) {
  const auto assigned = static_cast<std::int32_t>(topic.assignments.size());
  if (assigned > 0) {
    std::vector<bool> seen(topic.assignments.size());
    for (const CreateTopicsRequest::Assignment& one : topic.assignments) {
      const bool fits = one.partition >= 0 && one.partition < assigned &&
                        !seen[static_cast<std::size_t>(one.partition)] &&
                        one.brokers == std::vector{options.node_id};
      if (!fits) {
        refuse(answered, KafkaError::kInvalidReplicaAssignment,
               "each partition must be assigned once, and only to broker " +
                   std::to_string(options.node_id));
        return 0;
      }
      seen[static_cast<std::size_t>(one.partition)] = true;
    }
    if (topic.partitions == -1 && topic.replicas == -1) return assigned;
    refuse(answered, KafkaError::kInvalidRequest,
           "replica assignments cannot be combined with a partition count or replication factor");
    return 0;
  }
  if (topic.replicas != -1 && topic.replicas != 1) {
    refuse(answered, KafkaError::kInvalidReplicationFactor,
           "replication factor must be 1, got " + std::to_string(topic.replicas));
    return 0;
  }
  if (topic.partitions == -1) return options.partitions;
  if (topic.partitions >= 1 && topic.partitions <= options.partitions_max) return topic.partitions;
  refuse(answered, KafkaError::kInvalidPartitions,
         "partition count must be in 1.." + std::to_string(options.partitions_max) + ", got " +
             std::to_string(topic.partitions));
  return 0;
}

void create_one(Broker& broker, const CreateTopicsRequest::Topic& topic, bool validate_only,
                CreateTopicsResponse::Topic& answered, std::function<void()> done) {
  const std::int32_t partitions = partitions_of(topic, broker.options(), answered);
  if (partitions == 0) return done();
  TopicEntry entry{partitions, {}, false};
  if (!broker.topics().check_new(topic.name, {1, {}, false}).ok() &&
      !broker.topics().find(topic.name)) {
    refuse(answered, KafkaError::kInvalidTopic,
           "invalid topic name: use 1 to 249 characters from [a-zA-Z0-9._-]");
    return done();
  }
  for (const NamedValue& config : topic.configs)
    entry.config[config.name] = config.value.value_or("");
  if (validate_only) {
    tell(answered, broker.topics().check_new(topic.name, entry), KafkaError::kInvalidConfig);
    return done();
  }
  broker.topics().create(topic.name, entry, [&answered, done](const Status& status) {
    tell(answered, status, KafkaError::kInvalidConfig);
    done();
  });
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void create_topics(Broker& broker, const RequestContext&, CreateTopicsRequest request,
                   Reply<CreateTopicsResponse> reply) {
  const auto asked = std::make_shared<const CreateTopicsRequest>(std::move(request));
  const auto response = std::make_shared<CreateTopicsResponse>();
  response->topics.reserve(asked->topics.size());
  for (const CreateTopicsRequest::Topic& topic : asked->topics)
    response->topics.push_back({topic.name, KafkaError::kNone, {}});
  one_by_one(
      broker.loop(), asked->topics.size(),
      [&broker, asked, response](std::size_t i, std::function<void()> done) {
        create_one(broker, asked->topics[i], asked->validate_only, response->topics[i],
                   std::move(done));
      },
      [response, reply] { reply(std::move(*response)); });
}

void delete_topics(Broker& broker, const RequestContext&, DeleteTopicsRequest request,
                   Reply<DeleteTopicsResponse> reply) {
  const auto response = std::make_shared<DeleteTopicsResponse>();
  response->topics.reserve(request.topics.size());
  for (const std::string& name : request.topics)
    response->topics.push_back({name, KafkaError::kNone});
  one_by_one(
      broker.loop(), response->topics.size(),
      [&broker, response](std::size_t i, std::function<void()> done) {
        DeleteTopicsResponse::Topic& topic = response->topics[i];
        broker.topics().remove(topic.name, [&topic, done](const Status& status) {
          const bool is_internal =
              !status.ok() && status.error().code == ErrorCode::kInvalidArgument;
          topic.error = is_internal ? KafkaError::kInvalidTopic : error_of(status);
          done();
        });
      },
      [response, reply] { reply(std::move(*response)); });
}

void create_partitions(Broker& broker, const RequestContext&, CreatePartitionsRequest request,
                       Reply<CreatePartitionsResponse> reply) {
  const auto asked = std::make_shared<const CreatePartitionsRequest>(std::move(request));
  const auto response = std::make_shared<CreatePartitionsResponse>();
  response->topics.reserve(asked->topics.size());
  for (const CreatePartitionsRequest::Topic& topic : asked->topics)
    response->topics.push_back({topic.name, KafkaError::kNone, {}});
  one_by_one(
      broker.loop(), asked->topics.size(),
      [&broker, asked, response](std::size_t i, std::function<void()> done) {
        const CreatePartitionsRequest::Topic& topic = asked->topics[i];
        CreatePartitionsResponse::Topic& answered = response->topics[i];
        const auto tell_outcome = [&answered, done](const Status& status) {
          tell(answered, status, KafkaError::kInvalidPartitions);
          done();
        };
        if (asked->validate_only) {
          return tell_outcome(broker.topics().check_extension(topic.name, topic.partitions));
        }
        broker.topics().extend(topic.name, topic.partitions, tell_outcome);
      },
      [response, reply] { reply(std::move(*response)); });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
