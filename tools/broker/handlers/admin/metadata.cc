// Metadata of a single node, which leads every partition, and DescribeCluster.
#include <algorithm>
#include <memory>
#include <utility>

#include "tools/broker/broker.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/topics/topic_changes.h"

namespace oncelog::tools::broker {
namespace {

MetadataResponse::Partition describe_partition(const Partition& partition, std::int32_t node) {
  MetadataResponse::Partition out;
  out.partition = partition.name.partition;
  out.replicas = {node};
  if (partition.log) {
    out.leader = node;
    out.leader_epoch = partition.log->leader_epoch();
    out.in_sync = {node};
  } else {
    out.error = KafkaError::kLeaderNotAvailable;
    out.offline = {node};
  }
  return out;
}

MetadataResponse::Topic describe_topic(Broker& broker, const std::string& name) {
  MetadataResponse::Topic out;
  out.name = name;
  out.internal = is_internal(name);
  const Topic* const topic = broker.topics().find(name);
  if (topic == nullptr) {
    const Status allowed = broker.topic_changes().check_new(name, {1, {}, false});
    out.error = allowed.ok() ? KafkaError::kUnknownTopicOrPartition : KafkaError::kInvalidTopic;
    return out;
  }
  out.id = topic->id;
  out.partitions.reserve(topic->partitions.size());
  for (const std::shared_ptr<Partition>& partition : topic->partitions)
    out.partitions.push_back(describe_partition(*partition, broker.options().node_id));
  return out;
}

MetadataResponse::Topic describe_topic(Broker& broker, const TopicId& id) {
  if (const std::string* const name = broker.topics().name_of(id))
    return describe_topic(broker, *name);
  MetadataResponse::Topic out;
  out.error = KafkaError::kUnknownTopicId;
  out.id = id;
  return out;
}

/// Leaves `brokers` empty. REQUIRES: `request.topics` is not null.
MetadataResponse collect_metadata(Broker& broker, const MetadataRequest& request) {
  MetadataResponse response;
  response.cluster_id = broker.cluster_id();
  response.controller = broker.options().node_id;
  response.topics.reserve(request.topics->size() + request.ids.size());
  for (const std::string& name : *request.topics)
    response.topics.push_back(describe_topic(broker, name));
  for (const TopicId& id : request.ids)
    response.topics.push_back(describe_topic(broker, id));
  for (MetadataResponse::Topic& topic : response.topics) {
    if (request.topic_operations && topic.error != KafkaError::kUnknownTopicId)
      topic.operations = kTopicOperations;
  }
  if (request.cluster_operations) response.operations = kClusterOperations;
  return response;
}

struct AutoCreation {
  MetadataRequest request;
  /// When the request was authorized. A topic that is deleted later is not created again.
  std::vector<std::string> missing;
};

/// Creates the missing topics one at a time, starting at index `from`, and then responds.
void create_missing(Broker& broker, const std::shared_ptr<const AutoCreation>& job,
                    std::size_t from, const Reply<MetadataResponse>& reply) {
  const std::vector<std::string>& names = job->missing;
  const TopicEntry entry{broker.options().partitions, {}, false};
  while (from < names.size() && !broker.topic_changes().check_new(names[from], entry).ok())
    ++from;
  if (from == names.size()) return reply(collect_metadata(broker, job->request));
  // After a failure the topic is reported as unknown, and the client retries.
  broker.topic_changes().create(names[from], entry, [&broker, job, from, reply](const Status&) {
    create_missing(broker, job, from + 1, reply);
  });
}

}  // namespace

BrokerNode this_broker(const Broker& broker, const std::string& listener) {
  const BrokerOptions& options = broker.options();
  const auto found = std::ranges::find(options.listeners, listener, &Listener::name);
  if (found == options.listeners.end()) return {options.node_id, options.host, options.port, {}};
  return {options.node_id, found->advertised.host, found->advertised.port, {}};
}

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void metadata(Broker& broker, const RequestContext& context, MetadataRequest request,
              Reply<MetadataResponse> reply) {
  reply = [node = this_broker(broker, context.listener),
           send = std::move(reply)](MetadataResponse response) {
    response.brokers = {node};
    send(std::move(response));
  };
  const bool all = !request.topics || (context.version == 0 && request.topics->empty());
  if (all) {
    std::vector<std::string>& names = request.topics.emplace();
    names.reserve(broker.topics().all().size());
    for (const auto& [name, topic] : broker.topics().all())
      names.push_back(name);
    return reply(collect_metadata(broker, request));
  }
  drop_repeated(*request.topics);
  drop_repeated(request.ids);
  if (!request.auto_create || !broker.options().auto_create) {
    return reply(collect_metadata(broker, request));
  }
  const auto job = std::make_shared<AutoCreation>();
  for (const std::string& name : *request.topics) {
    if (broker.topics().find(name) == nullptr) job->missing.push_back(name);
  }
  job->request = std::move(request);
  create_missing(broker, job, 0, reply);
}

void describe_cluster(Broker& broker, const RequestContext& context, DescribeClusterRequest request,
                      Reply<DescribeClusterResponse> reply) {
  DescribeClusterResponse response;
  if (request.endpoint_type != kBrokerEndpoints) {
    response.error = request.endpoint_type == kControllerEndpoints
                         ? KafkaError::kMismatchedEndpointType
                         : KafkaError::kUnsupportedEndpointType;
    response.message = "this is a broker endpoint; use bootstrap.servers";
    return reply(std::move(response));
  }
  if (request.operations) response.operations = kClusterOperations;
  response.cluster_id = broker.cluster_id();
  if (broker.cluster() != nullptr) {
    describe_brokers(broker, context.listener, request.include_fenced, response);
  } else {
    response.controller = broker.options().node_id;
    response.brokers = {this_broker(broker, context.listener)};
  }
  reply(std::move(response));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
