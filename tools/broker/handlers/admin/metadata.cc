// Metadata, DescribeTopicPartitions and DescribeCluster, from the metadata image and for the
// listener that received the request.
#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "tools/broker/cluster/member.h"
#include "tools/broker/handlers/admin/cluster_handlers.h"
#include "tools/broker/handlers/admin/handlers.h"
#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/net/countdown.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/topics/topic_changes.h"
#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int32_t kPagePartitionsMax = 2000;  // Kafka's max.request.partition.size.limit
constexpr std::int16_t kListenerErrorFrom = 6;

/// The brokers as one listener's clients see them.
class BrokerView {
 public:
  BrokerView(const ClusterMetadata& image, const std::string& listener) : image_(image) {
    for (const auto& [id, broker] : image_.brokers) {
      if (std::optional<BrokerNode> node = live_broker(image, id, listener))
        live_.push_back(std::move(*node));
    }
  }

  const std::vector<BrokerNode>& live() const { return live_; }
  bool is_live(std::int32_t node) const {
    return std::ranges::binary_search(live_, node, {}, &BrokerNode::node);
  }
  /// Clients send admin requests to this broker, which forwards them.
  std::int32_t controller_id(std::int32_t self) const {
    if (is_live(self)) return self;
    return live_.empty() ? -1 : live_.front().node;
  }

  MetadataResponse::Partition describe_state(std::int32_t number,
                                             const ClusterPartition& state) const {
    MetadataResponse::Partition out;
    out.partition = number;
    out.leader = is_live(state.leader) ? state.leader : -1;
    out.leader_epoch = state.leader_epoch;
    out.replicas = state.replicas;
    out.in_sync = state.isr;
    for (std::size_t i = 0; i < state.replicas.size(); ++i) {
      if (!is_online(state, i)) out.offline.push_back(state.replicas[i]);
    }
    return out;
  }

 private:
  bool is_online(const ClusterPartition& state, std::size_t replica) const {
    if (!is_live(state.replicas[replica])) return false;
    if (replica >= state.directories.size()) return true;
    const TopicId& directory = state.directories[replica];
    const std::vector<TopicId>& online = image_.brokers.at(state.replicas[replica]).directories;
    if (directory == kLostDirectory) return false;
    // The ids below kLostDirectory mean that the broker has not reported a directory yet.
    return directory < kLostDirectory || online.empty() ||
           std::ranges::count(online, directory) > 0;
  }

  const ClusterMetadata& image_;
  std::vector<BrokerNode> live_;  // by node id
};

KafkaError missing_topic_error(const std::string& name) {
  return check_name(name).ok() ? KafkaError::kUnknownTopicOrPartition : KafkaError::kInvalidTopic;
}

MetadataResponse::Topic describe_topic(const Node& broker, const BrokerView& brokers,
                                       const std::string& name, std::int16_t version) {
  const ClusterMetadata& image = broker.image();
  MetadataResponse::Topic out;
  out.name = name;
  out.internal = is_internal(name);
  const auto topic = image.topics.find(name);
  if (topic == image.topics.end()) {
    out.error = missing_topic_error(name);
    return out;
  }
  out.id = topic->second.id;
  out.partitions.reserve(topic->second.partitions.size());
  for (const auto& [number, state] : topic->second.partitions) {
    MetadataResponse::Partition& partition =
        out.partitions.emplace_back(brokers.describe_state(number, state));
    if (partition.leader >= 0) continue;
    const ClusterBroker* const leader = image.find_broker(state.leader);
    const bool lacks_listener =
        leader != nullptr && !leader->is_fenced && version >= kListenerErrorFrom;
    partition.error =
        lacks_listener ? KafkaError::kListenerNotFound : KafkaError::kLeaderNotAvailable;
  }
  return out;
}

MetadataResponse collect_metadata(const Node& broker, const RequestContext& context,
                                  const MetadataRequest& request) {
  const ClusterMetadata& image = broker.image();
  const BrokerView brokers(image, context.listener);
  MetadataResponse response;
  response.brokers = brokers.live();
  response.cluster_id = broker.cluster_id();
  response.controller = brokers.controller_id(broker.options().node_id);
  if (request.cluster_operations) response.operations = kClusterOperations;
  const auto add = [&](const std::string& name) {
    response.topics.push_back(describe_topic(broker, brokers, name, context.version));
    if (request.topic_operations) response.topics.back().operations = kTopicOperations;
  };
  if (!request.topics) {
    for (const auto& [name, topic] : image.topics)
      add(name);
    return response;
  }
  std::ranges::for_each(*request.topics, add);
  for (const TopicId& id : request.ids) {
    if (const auto name = image.topic_names.find(id); name != image.topic_names.end()) {
      add(name->second);
      continue;
    }
    MetadataResponse::Topic& unknown = response.topics.emplace_back();
    unknown.error = KafkaError::kUnknownTopicId;
    unknown.id = id;
  }
  return response;
}

std::vector<std::string> creatable_topics(const ClusterMetadata& image,
                                          const std::vector<std::string>& names) {
  std::vector<std::string> missing;
  for (const std::string& name : names) {
    if (!image.topics.contains(name) && check_name(name).ok()) missing.push_back(name);
  }
  return missing;
}

/// A single node responds once it has created the missing topics. After a failure a topic is
/// reported as unknown, and the client retries.
void create_missing(AdminServices& broker, const std::vector<std::string>& names,
                    std::function<void()> respond) {
  const Countdown created(std::move(respond));
  for (const std::string& name : names) {
    broker.topic_changes().auto_create(name, broker.options().partitions,
                                       [end = created.add()](const Status&) { end(); });
  }
  created.start();
}

void describe_brokers(AdminServices& broker, const std::string& listener, bool include_fenced,
                      DescribeClusterResponse& response) {
  const BrokerView brokers(broker.image(), listener);
  response.controller = brokers.controller_id(broker.options().node_id);
  response.brokers = brokers.live();
  if (!include_fenced) return;
  for (const auto& [id, other] : broker.image().brokers) {
    const auto endpoint = other.endpoints.find(listener);
    if (other.is_fenced && endpoint != other.endpoints.end())
      response.brokers.push_back(
          {id, endpoint->second.host, endpoint->second.port, other.rack, true});
  }
}

/// A member's response still calls the topic unknown, as Kafka's does, and the client asks again.
void start_creation(AdminServices& broker, const RequestContext& context, const std::string& name) {
  if (name == kOffsetsTopic || name == kTransactionsTopic) {
    // The coordinators create their topics with settings of their own.
    broker.coordination().find(name == kOffsetsTopic ? KeyType::kGroup : KeyType::kTransaction,
                               name);
  } else if (name != kShareStateTopic && name != kMetadataTopic) {
    broker.cluster()->auto_create(name, {context.principal, context.client_host});
  }
}

/// The names that a page may contain, in order.
std::set<std::string> page_topics(const ClusterMetadata& image,
                                  const DescribeTopicPartitionsRequest& request) {
  std::set<std::string> names(request.topics.begin(), request.topics.end());
  if (names.empty()) {
    for (const auto& [name, topic] : image.topics)
      names.insert(names.end(), name);
  }
  if (request.cursor) names.erase(names.begin(), names.lower_bound(request.cursor->topic));
  return names;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): handlers share one signature.

void metadata(AdminServices& broker, const RequestContext& context, MetadataRequest request,
              Reply<MetadataResponse> reply) {
  if (context.version == 0 && request.topics && request.topics->empty()) request.topics.reset();
  std::vector<std::string> missing;
  if (request.topics) {
    drop_repeated(*request.topics);
    drop_repeated(request.ids);
    if (request.auto_create && broker.options().auto_create)
      missing = creatable_topics(broker.image(), *request.topics);
  }
  if (!missing.empty() && !broker.is_member()) {
    return create_missing(broker, missing, [&broker, context, reply, asked = std::move(request)] {
      reply(collect_metadata(broker, context, asked));
    });
  }
  for (const std::string& name : missing)
    start_creation(broker, context, name);
  reply(collect_metadata(broker, context, request));
}

void describe_cluster(AdminServices& broker, const RequestContext& context,
                      DescribeClusterRequest request, Reply<DescribeClusterResponse> reply) {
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
  describe_brokers(broker, context.listener, request.include_fenced, response);
  reply(std::move(response));
}

void describe_topic_partitions(AdminServices& broker, const RequestContext& context,
                               DescribeTopicPartitionsRequest request,
                               Reply<DescribeTopicPartitionsResponse> reply) {
  const ClusterMetadata& image = broker.image();
  const BrokerView brokers(broker.image(), context.listener);
  const PartitionCursor first = request.cursor.value_or(PartitionCursor());
  DescribeTopicPartitionsResponse response;
  std::int32_t room = std::clamp(request.partitions_max, 1, kPagePartitionsMax);
  for (const std::string& name : page_topics(image, request)) {
    if (room == 0) {
      if (!response.next) response.next = {name, 0};
      break;
    }
    DescribeTopicPartitionsResponse::Topic& out = response.topics.emplace_back();
    out.name = name;
    out.internal = is_internal(name);
    out.operations = kTopicOperations;
    const auto topic = image.topics.find(name);
    if (topic == image.topics.end()) {
      out.error = missing_topic_error(name);
      continue;
    }
    out.id = topic->second.id;
    const auto& partitions = topic->second.partitions;
    auto next = partitions.lower_bound(name == first.topic ? first.partition : 0);
    for (; next != partitions.end() && room > 0; ++next, --room) {
      const ClusterPartition& state = next->second;
      out.partitions.push_back({brokers.describe_state(next->first, state), state.eligible_leaders,
                                state.last_known_leaders});
    }
    if (next != partitions.end()) response.next = {name, next->first};
  }
  reply(std::move(response));
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
