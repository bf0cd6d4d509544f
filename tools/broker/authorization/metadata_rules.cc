// The rules of Metadata, DescribeTopicPartitions and DescribeCluster.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/authorization/rules.h"
#include "tools/broker/node/node.h"
#include "tools/broker/requests/repeated.h"

namespace oncelog::tools::broker {
namespace {

const std::string* metadata_name_of(const ClusterMetadata& image, const TopicId& id) {
  const auto found = image.topic_names.find(id);
  return found == image.topic_names.end() ? nullptr : &found->second;
}

bool is_visible(const Access& access, const std::string& topic) {
  return access.would_allow(AclOperation::kDescribe, ResourceType::kTopic, topic);
}

/// Replaces the operations that the handler reported, if any, by the allowed ones.
void restrict_cluster_operations(const Access& access, std::int32_t& operations) {
  if (operations == kOperationsOmitted) return;
  operations = access.allows_cluster(AclOperation::kDescribe)
                   ? access.operations(ResourceType::kCluster, kClusterResource)
                   : 0;
}

template <class Topic>
void restrict_topic_operations(const Access& access, std::vector<Topic>& topics) {
  for (Topic& topic : topics) {
    if (topic.operations != kOperationsOmitted)
      topic.operations = access.operations(ResourceType::kTopic, topic.name);
  }
}

/// Removes the names that the client may not describe, and those that the request would create
/// without permission. Returns their responses.
std::vector<MetadataResponse::Topic> take_refused_names(const Access& access,
                                                        std::vector<std::string>& names,
                                                        bool auto_create) {
  std::vector<MetadataResponse::Topic> denied;
  const auto deny = [&denied](const std::string& name, bool internal) {
    denied.push_back({KafkaError::kTopicAuthorizationFailed, name, internal, {}});
  };
  drop_repeated(names);
  for (const std::string& name : take_refused(names, [&](const std::string& topic) {
         return access.allows_topic(AclOperation::kDescribe, topic);
       })) {
    deny(name, false);
  }
  if (!auto_create || !access.broker().options().auto_create) return denied;
  for (const std::string& name : take_refused(names, [&](const std::string& topic) {
         return access.broker().image().topics.contains(topic) ||
                access.would_allow_cluster(AclOperation::kCreate) ||
                access.allows_topic(AclOperation::kCreate, topic);
       })) {
    deny(name, is_internal(name));
  }
  return denied;
}

}  // namespace

void authorize_metadata(const Access& access, MetadataRequest request,
                        Reply<MetadataResponse> reply,
                        Next<MetadataRequest, MetadataResponse> next) {
  const auto lists_all = [&] {
    return !request.topics || (access.version() == 0 && request.topics->empty());
  };
  const bool is_listing = lists_all();
  std::vector<MetadataResponse::Topic> denied;
  if (request.topics) denied = take_refused_names(access, *request.topics, request.auto_create);
  drop_repeated(request.ids);
  for (const TopicId& id : take_refused(request.ids, [&](const TopicId& asked) {
         const std::string* const name = metadata_name_of(access.broker().image(), asked);
         return name == nullptr || access.allows_topic(AclOperation::kDescribe, *name);
       })) {
    denied.push_back(
        {KafkaError::kTopicAuthorizationFailed, "", false, {}, kOperationsOmitted, id});
  }
  // In version 0, a request that has lost all its names reads as one for all topics.
  const bool is_emptied = !is_listing && lists_all();
  auto filter = [access, is_listing, is_emptied,
                 denied = std::move(denied)](MetadataResponse& response) {
    if (is_emptied) response.topics.clear();
    if (is_listing) {
      std::erase_if(response.topics,
                    [&](const auto& topic) { return !is_visible(access, topic.name); });
    }
    restrict_topic_operations(access, response.topics);
    restrict_cluster_operations(access, response.operations);
    response.topics.insert(response.topics.end(), denied.begin(), denied.end());
  };
  next(std::move(request), amended(std::move(reply), std::move(filter)));
}

/// The handler gets only visible names, so that hidden topics affect neither the size of a page nor
/// its cursor.
void authorize_topic_partitions(
    const Access& access, DescribeTopicPartitionsRequest request,
    Reply<DescribeTopicPartitionsResponse> reply,
    Next<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse> next) {
  const std::string first = request.cursor ? request.cursor->topic : "";
  DescribeTopicPartitionsResponse denial;
  if (request.topics.empty()) {
    const auto& all = access.broker().image().topics;
    for (auto topic = all.lower_bound(first); topic != all.end(); ++topic) {
      if (is_visible(access, topic->first)) request.topics.push_back(topic->first);
    }
  } else {
    std::erase_if(request.topics, [&](const std::string& name) { return name < first; });
    drop_repeated(request.topics);
    for (const std::string& name : take_refused(request.topics, [&](const std::string& topic) {
           return access.allows_topic(AclOperation::kDescribe, topic);
         })) {
      denial.topics.push_back({KafkaError::kTopicAuthorizationFailed, name, {}, false, {}});
    }
  }
  if (request.topics.empty()) return reply(std::move(denial));  // the handler would list all
  auto filter = [access, denied = std::move(denial.topics)](DescribeTopicPartitionsResponse& page) {
    restrict_topic_operations(access, page.topics);
    page.topics.insert(page.topics.end(), denied.begin(), denied.end());
  };
  next(std::move(request), amended(std::move(reply), std::move(filter)));
}

/// Any authenticated client may list the brokers, as it can with Metadata.
void authorize_describe_cluster(const Access& access, DescribeClusterRequest request,
                                Reply<DescribeClusterResponse> reply,
                                Next<DescribeClusterRequest, DescribeClusterResponse> next) {
  next(request, amended(std::move(reply), [access](DescribeClusterResponse& response) {
         restrict_cluster_operations(access, response.operations);
       }));
}

}  // namespace oncelog::tools::broker
