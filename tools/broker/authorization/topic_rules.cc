// The rules of the APIs that create, delete, extend and move topics. As in Kafka, a malformed
// element is reported as such even if the client has no access to its topic.
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/authorization/rules.h"
#include "tools/broker/node/node.h"
#include "tools/broker/requests/refusal.h"
#include "tools/broker/requests/repeated.h"
#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools::broker {
namespace {

/// Removes the topics on which `operation` is denied, and returns one response for each name.
template <class Response, class Topic>
std::vector<typename Response::Topic> take_denied_topics(
    const Access& access, AclOperation operation, std::vector<Topic>& topics,
    const std::optional<std::string>& message) {
  std::vector<Topic> refused = take_refused(
      topics, [&](const Topic& topic) { return access.allows_topic(operation, topic.name); });
  const auto name_of = [](const Topic& topic) { return topic.name; };
  const std::set<std::string> repeated = repeated_keys(refused, name_of);
  drop_repeated(refused, name_of);
  std::vector<typename Response::Topic> denied;
  for (const Topic& topic : refused) {
    denied.emplace_back().name = topic.name;
    report(denied.back(), repeated.contains(topic.name)
                              ? Refusal{KafkaError::kInvalidRequest, "duplicate topic name"}
                              : Refusal{KafkaError::kTopicAuthorizationFailed, message});
  }
  return denied;
}

void hide_created_configs(const Access& access, CreateTopicsResponse& response) {
  for (CreateTopicsResponse::Topic& topic : response.topics) {
    if (topic.error != KafkaError::kNone ||
        access.would_allow(AclOperation::kDescribeConfigs, ResourceType::kTopic, topic.name)) {
      continue;
    }
    topic.partitions = -1;
    topic.replicas = -1;
    topic.configs.clear();
    topic.config_error = KafkaError::kTopicAuthorizationFailed;
  }
}

/// True also if the handler will only report an error that the client may see. By name, Kafka
/// requires Describe as well as Delete, which a deny rule can take away.
bool may_pass_to_deletion(const Access& access, const TopicReference& target) {
  const Topics& topics = access.broker().topics();
  if (target.name.has_value() == (target.id != kNoTopicId)) return true;  // invalid
  if (!target.name) {
    const std::string* const name = topics.name_of(target.id);
    return name == nullptr || access.allows_topic(AclOperation::kDelete, *name);
  }
  return access.allows_topic(AclOperation::kDescribe, *target.name) &&
         (topics.find(*target.name) == nullptr ||
          access.allows_topic(AclOperation::kDelete, *target.name));
}

/// Reveals the name that belongs to an id only to a client that may describe the topic.
DeleteTopicsResponse::Topic deny_deletion(const Access& access, const TopicReference& target) {
  DeleteTopicsResponse::Topic out{target.name.value_or(""), KafkaError::kTopicAuthorizationFailed,
                                  "Topic authorization failed.", target.id};
  const std::string* const name = access.broker().topics().name_of(target.id);
  if (name != nullptr && access.would_allow(AclOperation::kDescribe, ResourceType::kTopic, *name))
    out.name = *name;
  return out;
}

}  // namespace

void authorize_create_topics(const Access& access, CreateTopicsRequest request,
                             Reply<CreateTopicsResponse> reply,
                             Next<CreateTopicsRequest, CreateTopicsResponse> next) {
  std::vector<CreateTopicsResponse::Topic> denied;
  if (!access.would_allow_cluster(AclOperation::kCreate)) {
    denied = take_denied_topics<CreateTopicsResponse>(access, AclOperation::kCreate, request.topics,
                                                      "Authorization failed.");
  }
  for (CreateTopicsResponse::Topic& topic : denied) {
    if (topic.name == kMetadataTopic)
      report(topic, {KafkaError::kInvalidRequest, "the name is reserved for the metadata log"});
  }
  reply = with_appended(std::move(reply), &CreateTopicsResponse::topics, std::move(denied));
  next(std::move(request), amended(std::move(reply), [access](CreateTopicsResponse& response) {
         hide_created_configs(access, response);
       }));
}

void authorize_delete_topics(const Access& access, DeleteTopicsRequest request,
                             Reply<DeleteTopicsResponse> reply,
                             Next<DeleteTopicsRequest, DeleteTopicsResponse> next) {
  // With deletion disabled, the handler reports that without looking at any topic.
  if (!access.broker().options().delete_topics || access.would_allow_cluster(AclOperation::kDelete))
    return next(std::move(request), std::move(reply));
  for (std::string& name : std::exchange(request.topics, {}))
    request.targets.push_back({std::move(name)});
  std::vector<TopicReference> refused = take_refused(
      request.targets, [&](const auto& target) { return may_pass_to_deletion(access, target); });
  const auto key_of = [](const TopicReference& it) { return std::pair(it.name, it.id); };
  const auto repeated = repeated_keys(refused, key_of);
  drop_repeated(refused, key_of);
  std::vector<DeleteTopicsResponse::Topic> denied;
  for (const TopicReference& target : refused) {
    if (repeated.contains(key_of(target))) {
      denied.push_back(
          {target.name.value_or(""), KafkaError::kInvalidRequest, "duplicate topic", target.id});
    } else {
      denied.push_back(deny_deletion(access, target));
    }
  }
  next(std::move(request),
       with_appended(std::move(reply), &DeleteTopicsResponse::topics, std::move(denied)));
}

void authorize_create_partitions(const Access& access, CreatePartitionsRequest request,
                                 Reply<CreatePartitionsResponse> reply,
                                 Next<CreatePartitionsRequest, CreatePartitionsResponse> next) {
  auto denied = take_denied_topics<CreatePartitionsResponse>(access, AclOperation::kAlter,
                                                             request.topics, std::nullopt);
  next(std::move(request),
       with_appended(std::move(reply), &CreatePartitionsResponse::topics, std::move(denied)));
}

void authorize_replica_moves(const Access& access, AlterReplicaLogDirsRequest request,
                             Reply<AlterReplicaLogDirsResponse> reply,
                             Next<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse> next) {
  if (access.allows_cluster(AclOperation::kAlter))
    return next(std::move(request), std::move(reply));
  AlterReplicaLogDirsResponse response;
  for (const AlterReplicaLogDirsRequest::Directory& directory : request.directories) {
    const auto topics = answer_each(directory.topics, [](const std::string&, std::int32_t number) {
      return AlterReplicaLogDirsResponse::Partition{number,
                                                    KafkaError::kClusterAuthorizationFailed};
    });
    response.topics.insert(response.topics.end(), topics.begin(), topics.end());
  }
  reply(std::move(response));
}

}  // namespace oncelog::tools::broker
