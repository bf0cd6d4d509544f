// The authorization rules of the group APIs.
#include "tools/broker/authorization/group_rules.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/requests/repeated.h"

namespace oncelog::tools::broker {
namespace {

KafkaError check_coordinator_key(const Access& access, std::int8_t type, const std::string& key) {
  constexpr std::int8_t kGroup = 0;
  constexpr std::int8_t kTransaction = 1;
  constexpr std::int8_t kSharePartition = 2;
  constexpr std::int16_t kSharePartitionFrom = 6;
  if (type == kGroup && !access.allows(AclOperation::kDescribe, ResourceType::kGroup, key))
    return KafkaError::kGroupAuthorizationFailed;
  if (type == kTransaction &&
      !access.allows(AclOperation::kDescribe, ResourceType::kTransactionalId, key)) {
    return KafkaError::kTransactionalIdAuthorizationFailed;
  }
  if (type == kSharePartition && access.version() >= kSharePartitionFrom &&
      !access.allows_cluster(AclOperation::kClusterAction)) {
    return KafkaError::kClusterAuthorizationFailed;
  }
  return KafkaError::kNone;  // the handler rejects unknown types
}

/// Removes the groups on which `operation` is denied, and returns their responses.
template <class Outcome>
std::vector<Outcome> refuse_groups(const Access& access, AclOperation operation,
                                   std::vector<std::string>& groups) {
  drop_repeated(groups);
  const auto is_allowed = [&](const std::string& group) {
    return access.allows(operation, ResourceType::kGroup, group);
  };
  std::vector<Outcome> outcomes;
  for (std::string& group : take_refused(groups, is_allowed)) {
    Outcome& outcome = outcomes.emplace_back();
    outcome.name = std::move(group);
    outcome.error = KafkaError::kGroupAuthorizationFailed;
  }
  return outcomes;
}

std::int32_t partition_index(std::int32_t partition) {
  return partition;
}
std::int32_t partition_index(const CommittedOffsets::Partition& committed) {
  return committed.partition;
}

template <class Topic>
std::vector<CommitAnswers::Topic> offset_errors(const std::vector<Topic>& topics,
                                                KafkaError error) {
  std::vector<CommitAnswers::Topic> errors;
  for (const Topic& topic : topics) {
    CommitAnswers::Topic& out = errors.emplace_back();
    out.name = topic.topic;
    for (const auto& partition : topic.partitions)
      out.partitions.push_back({partition_index(partition), error});
  }
  return errors;
}

/// Removes the topics that the client may not read, and returns their responses.
template <class Topic>
std::vector<CommitAnswers::Topic> refuse_unreadable(const Access& access,
                                                    std::vector<Topic>& topics) {
  const auto is_allowed = [&](const Topic& topic) {
    return access.allows_topic(AclOperation::kRead, topic.topic);
  };
  return offset_errors(take_refused(topics, is_allowed), KafkaError::kTopicAuthorizationFailed);
}

template <class Request, class Response>
void authorize_commit(const Access& access, Request request, Reply<Response> reply,
                      Next<Request, Response> next) {
  if (!access.allows(AclOperation::kRead, ResourceType::kGroup, request.group))
    return reply({{offset_errors(request.topics, KafkaError::kGroupAuthorizationFailed)}});
  std::vector<CommitAnswers::Topic> refused = refuse_unreadable(access, request.topics);
  if (request.topics.empty()) return reply({{std::move(refused)}});
  next(std::move(request), with_appended<Response, CommitAnswers::Topic>(
                               std::move(reply), &Response::topics, std::move(refused)));
}

void add_offset_fetch_errors(const std::vector<OffsetFetchRequest::Topic>& topics, KafkaError error,
                             OffsetFetchResponse& response) {
  for (const OffsetFetchRequest::Topic& topic : topics) {
    OffsetFetchResponse::Topic& out = response.topics.emplace_back();
    out.name = topic.name;
    for (const std::int32_t partition : topic.partitions)
      out.partitions.push_back({.partition = partition, .error = error});
  }
}

OffsetFetchResponse refuse_offset_fetch(const OffsetFetchRequest& request, std::int16_t version) {
  constexpr std::int16_t kGroupErrorFrom = 2;
  OffsetFetchResponse response;
  response.group = request.group;
  response.error = KafkaError::kGroupAuthorizationFailed;
  if (version < kGroupErrorFrom && request.topics)
    add_offset_fetch_errors(*request.topics, response.error, response);
  return response;
}

bool may_describe_topics(const Access& access, const ConsumerDescribeResponse::Group& group) {
  const auto is_allowed = [&](const ByTopic<std::int32_t>& topic) {
    return access.allows_topic(AclOperation::kDescribe, topic.topic);
  };
  return std::ranges::all_of(group.members, [&](const ConsumerDescribeResponse::Member& member) {
    return std::ranges::all_of(member.assignment, is_allowed) &&
           std::ranges::all_of(member.target, is_allowed);
  });
}

}  // namespace

void authorize_sync_group(const Access& access, SyncGroupRequest request,
                          Reply<SyncGroupResponse> reply,
                          Next<SyncGroupRequest, SyncGroupResponse> next) {
  if (lacks_protocol(request, access.version()))
    return reply({KafkaError::kInconsistentGroupProtocol, {}});
  authorize_member(access, std::move(request), std::move(reply), next);
}

void authorize_find_coordinator(const Access& access, FindCoordinatorRequest request,
                                Reply<FindCoordinatorResponse> reply,
                                Next<FindCoordinatorRequest, FindCoordinatorResponse> next) {
  drop_repeated(request.keys);
  std::vector<FindCoordinatorResponse::Coordinator> refused;
  std::erase_if(request.keys, [&](const std::string& key) {
    const KafkaError error = check_coordinator_key(access, request.key_type, key);
    if (error == KafkaError::kNone) return false;
    FindCoordinatorResponse::Coordinator& out = refused.emplace_back();
    out.key = key;
    out.error = error;
    return true;
  });
  next(std::move(request),
       with_appended(std::move(reply), &FindCoordinatorResponse::coordinators, std::move(refused)));
}

void authorize_describe_groups(const Access& access, DescribeGroupsRequest request,
                               Reply<DescribeGroupsResponse> reply,
                               Next<DescribeGroupsRequest, DescribeGroupsResponse> next) {
  auto refused =
      refuse_groups<DescribeGroupsResponse::Group>(access, AclOperation::kDescribe, request.groups);
  reply = with_appended(std::move(reply), &DescribeGroupsResponse::groups, std::move(refused));
  next(std::move(request), amended(std::move(reply), [access](DescribeGroupsResponse& response) {
         for (DescribeGroupsResponse::Group& group : response.groups) {
           if (group.operations != kOperationsOmitted)
             group.operations = access.operations(ResourceType::kGroup, group.name);
         }
       }));
}

void authorize_list_groups(const Access& access, ListGroupsRequest request,
                           Reply<ListGroupsResponse> reply,
                           Next<ListGroupsRequest, ListGroupsResponse> next) {
  next(std::move(request), amended(std::move(reply), [access](ListGroupsResponse& response) {
         if (access.would_allow_cluster(AclOperation::kDescribe)) return;
         std::erase_if(response.groups, [&](const ListGroupsResponse::Group& group) {
           return !access.would_allow(AclOperation::kDescribe, ResourceType::kGroup, group.name);
         });
       }));
}

void authorize_delete_groups(const Access& access, DeleteGroupsRequest request,
                             Reply<DeleteGroupsResponse> reply,
                             Next<DeleteGroupsRequest, DeleteGroupsResponse> next) {
  auto refused =
      refuse_groups<DeleteGroupsResponse::Group>(access, AclOperation::kDelete, request.groups);
  next(std::move(request),
       with_appended(std::move(reply), &DeleteGroupsResponse::groups, std::move(refused)));
}

void authorize_offset_commit(const Access& access, OffsetCommitRequest request,
                             Reply<OffsetCommitResponse> reply,
                             Next<OffsetCommitRequest, OffsetCommitResponse> next) {
  authorize_commit(access, std::move(request), std::move(reply), next);
}

void authorize_txn_offset_commit(const Access& access, TxnOffsetCommitRequest request,
                                 Reply<TxnOffsetCommitResponse> reply,
                                 Next<TxnOffsetCommitRequest, TxnOffsetCommitResponse> next) {
  if (access.allows(AclOperation::kWrite, ResourceType::kTransactionalId, request.transactional_id))
    return authorize_commit(access, std::move(request), std::move(reply), next);
  reply({{offset_errors(request.topics, KafkaError::kTransactionalIdAuthorizationFailed)}});
}

void authorize_offset_fetch(const Access& access, OffsetFetchBatchRequest request,
                            Reply<OffsetFetchBatchResponse> reply,
                            Next<OffsetFetchBatchRequest, OffsetFetchBatchResponse> next) {
  drop_repeated(request.groups, [](const OffsetFetchRequest& part) { return part.group; });
  const auto is_group_allowed = [&](const OffsetFetchRequest& part) {
    return access.allows(AclOperation::kDescribe, ResourceType::kGroup, part.group);
  };
  std::vector<OffsetFetchResponse> refused;
  for (const OffsetFetchRequest& part : take_refused(request.groups, is_group_allowed))
    refused.push_back(refuse_offset_fetch(part, access.version()));

  const auto is_topic_allowed = [&](const OffsetFetchRequest::Topic& topic) {
    return access.allows_topic(AclOperation::kDescribe, topic.name);
  };
  // Has an entry for each group whose request names topics.
  std::map<std::string, std::vector<OffsetFetchRequest::Topic>> refused_topics;
  for (OffsetFetchRequest& part : request.groups) {
    if (part.topics) refused_topics[part.group] = take_refused(*part.topics, is_topic_allowed);
  }
  const auto is_hidden = [access](const OffsetFetchResponse::Topic& topic) {
    return !access.would_allow(AclOperation::kDescribe, ResourceType::kTopic, topic.name);
  };
  auto amend = [is_hidden, named = std::move(refused_topics)](OffsetFetchBatchResponse& response) {
    for (OffsetFetchResponse& part : response.groups) {
      const auto topics = named.find(part.group);
      if (topics == named.end()) {
        std::erase_if(part.topics, is_hidden);
        continue;
      }
      const bool has_failed = part.error != KafkaError::kNone;
      add_offset_fetch_errors(
          topics->second, has_failed ? part.error : KafkaError::kTopicAuthorizationFailed, part);
    }
  };
  reply = with_appended(std::move(reply), &OffsetFetchBatchResponse::groups, std::move(refused));
  next(std::move(request), amended(std::move(reply), std::move(amend)));
}

void authorize_offset_delete(const Access& access, OffsetDeleteRequest request,
                             Reply<OffsetDeleteResponse> reply,
                             Next<OffsetDeleteRequest, OffsetDeleteResponse> next) {
  if (!access.allows(AclOperation::kDelete, ResourceType::kGroup, request.group))
    return reply({{}, KafkaError::kGroupAuthorizationFailed});
  // The group's error, such as GROUP_ID_NOT_FOUND, replaces those of all topics.
  auto amend = [refused = refuse_unreadable(access, request.topics)](OffsetDeleteResponse& out) {
    if (out.error == KafkaError::kNone)
      out.topics.insert(out.topics.end(), refused.begin(), refused.end());
  };
  next(std::move(request), amended(std::move(reply), std::move(amend)));
}

void authorize_consumer_heartbeat(const Access& access, ConsumerHeartbeatRequest request,
                                  Reply<ConsumerHeartbeatResponse> reply,
                                  Next<ConsumerHeartbeatRequest, ConsumerHeartbeatResponse> next) {
  if (!access.allows(AclOperation::kRead, ResourceType::kGroup, request.group))
    return reply({KafkaError::kGroupAuthorizationFailed});
  const auto is_allowed = [&](const std::string& topic) {
    return access.allows_topic(AclOperation::kDescribe, topic);
  };
  if (request.topics && !std::ranges::all_of(*request.topics, is_allowed))
    return reply({KafkaError::kTopicAuthorizationFailed});
  next(std::move(request), std::move(reply));
}

void authorize_consumer_describe(const Access& access, ConsumerDescribeRequest request,
                                 Reply<ConsumerDescribeResponse> reply,
                                 Next<ConsumerDescribeRequest, ConsumerDescribeResponse> next) {
  auto refused = refuse_groups<ConsumerDescribeResponse::Group>(access, AclOperation::kDescribe,
                                                                request.groups);
  reply = with_appended(std::move(reply), &ConsumerDescribeResponse::groups, std::move(refused));
  next(std::move(request), amended(std::move(reply), [access](ConsumerDescribeResponse& response) {
         for (ConsumerDescribeResponse::Group& group : response.groups) {
           if (!may_describe_topics(access, group))
             group = {KafkaError::kTopicAuthorizationFailed,
                      "the client may not describe a topic of the group", group.name};
           if (group.operations != kOperationsOmitted)
             group.operations = access.operations(ResourceType::kGroup, group.name);
         }
       }));
}

}  // namespace oncelog::tools::broker
