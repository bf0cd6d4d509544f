// Requests about groups, and where they go.
#include "tools/broker/handlers/coordinators/group_apis.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/groups/groups.h"
#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/requests/repeated.h"
#include "tools/broker/topics/topic_config.h"
#include "tools/common/metadata/topic_id.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

namespace {

/// An empty filter matches every value. Kafka ignores case in these filters.
bool matches_group_filter(const std::vector<std::string>& filter, const std::string& value) {
  const auto lower = [](unsigned char c) { return std::tolower(c); };
  return filter.empty() || std::ranges::any_of(filter, [&](const std::string& entry) {
           return std::ranges::equal(entry, value, {}, lower, lower);
         });
}

/// Removes the groups that this broker does not coordinate from `names`, and returns their
/// responses.
template <class Outcome>
std::vector<Outcome> take_uncoordinated(CoordinatorServices& broker,
                                        std::vector<std::string>& names) {
  std::vector<Outcome> refused;
  std::erase_if(names, [&](const std::string& name) {
    const KafkaError error = broker.coordination().check(KeyType::kGroup, name);
    if (error == KafkaError::kNone) return false;
    Outcome& outcome = refused.emplace_back();
    outcome.name = name;
    outcome.error = error;
    return true;
  });
  return refused;
}

/// GROUP:TOPIC-ID:PARTITION.
bool is_share_partition_key(std::string_view key) {
  const std::size_t last = key.rfind(':');
  const std::string_view front = key.substr(0, last);
  const std::size_t first = front.rfind(':');
  return first != std::string_view::npos && first > 0 && parse_topic_id(front.substr(first + 1)) &&
         parse_integer(key.substr(last + 1));
}

FindCoordinatorResponse::Coordinator locate(CoordinatorServices& broker,
                                            const RequestContext& context, std::int8_t key_type,
                                            const std::string& key) {
  FindCoordinatorResponse::Coordinator out;
  out.key = key;
  const auto refuse = [&](KafkaError error, const std::string& message) {
    out.error = error;
    out.message = message;
    return out;
  };
  if (key_type == 2 && context.version >= 6 && broker.is_member()) {
    if (!is_share_partition_key(key))
      return refuse(KafkaError::kInvalidRequest, "the key must be GROUP:TOPIC-ID:PARTITION");
  } else if (key_type != 0 && key_type != 1) {
    return refuse(KafkaError::kInvalidRequest,
                  "coordinator key type must be 0 (group) or 1 (transaction)");
  }
  const FoundCoordinator found = broker.coordination().find(static_cast<KeyType>(key_type), key);
  if (found.error != KafkaError::kNone) return refuse(found.error, found.message);
  const std::optional<BrokerNode> node = live_broker(broker.image(), found.node, context.listener);
  if (!node) {
    return refuse(KafkaError::kCoordinatorNotAvailable,
                  text("broker {} is fenced or has no listener {}", found.node, context.listener));
  }
  out.node = found.node;
  out.host = node->host;
  out.port = node->port;
  return out;
}

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

void find_coordinator(CoordinatorServices& broker, const RequestContext& context,
                      FindCoordinatorRequest request, Reply<FindCoordinatorResponse> reply) {
  drop_repeated(request.keys);
  FindCoordinatorResponse response;
  response.coordinators.reserve(request.keys.size());
  for (const std::string& key : request.keys)
    response.coordinators.push_back(locate(broker, context, request.key_type, key));
  reply(std::move(response));
}

void join_group(CoordinatorServices& broker, const RequestContext& context,
                JoinGroupRequest request, Reply<JoinGroupResponse> reply) {
  // It may wait for minutes, and what ends the wait may come over the same connection.
  context.caller->allow_next_request(context.number);
  broker.groups().join(context, request, reply);
}

void sync_group(CoordinatorServices& broker, const RequestContext& context,
                SyncGroupRequest request, Reply<SyncGroupResponse> reply) {
  if (lacks_protocol(request, context.version))
    return reply({KafkaError::kInconsistentGroupProtocol, {}});
  context.caller->allow_next_request(context.number);
  broker.groups().sync(request, reply);
}

void heartbeat(CoordinatorServices& broker, const RequestContext&, HeartbeatRequest request,
               Reply<HeartbeatResponse> reply) {
  reply({broker.groups().heartbeat(request)});
}

void leave_group(CoordinatorServices& broker, const RequestContext& context,
                 LeaveGroupRequest request, Reply<LeaveGroupResponse> reply) {
  LeaveGroupResponse response = broker.groups().leave(request);
  // Before version 3 one member leaves, and the answer is about it.
  if (context.version < 3 && !response.members.empty()) response.error = response.members[0].error;
  reply(response);
}

void describe_groups(CoordinatorServices& broker, const RequestContext& context,
                     DescribeGroupsRequest request, Reply<DescribeGroupsResponse> reply) {
  drop_repeated(request.groups);
  const auto refused = take_uncoordinated<DescribeGroupsResponse::Group>(broker, request.groups);
  if (request.groups.empty()) return reply({refused});
  const auto described = [reply, refused, version = context.version,
                          operations = request.operations](DescribeGroupsResponse response) {
    constexpr std::int16_t kNotFoundFrom = 6;
    for (DescribeGroupsResponse::Group& group : response.groups) {
      if (version >= kNotFoundFrom && group.state == "Dead") {
        group.error = KafkaError::kGroupIdNotFound;
        group.message = text("Group {} not found.", group.name);
      }
      if (operations && group.error == KafkaError::kNone) group.operations = kGroupOperations;
    }
    response.groups.insert(response.groups.end(), refused.begin(), refused.end());
    reply(std::move(response));
  };
  broker.groups().describe(request.groups, described);
}

void list_groups(CoordinatorServices& broker, const RequestContext&, ListGroupsRequest request,
                 Reply<ListGroupsResponse> reply) {
  broker.groups().list({}, [request, reply](ListGroupsResponse response) {
    std::erase_if(response.groups, [&](const ListGroupsResponse::Group& group) {
      return !matches_group_filter(request.states, group.state) ||
             !matches_group_filter(request.types, group.type);
    });
    reply(std::move(response));
  });
}

void delete_groups(CoordinatorServices& broker, const RequestContext&, DeleteGroupsRequest request,
                   Reply<DeleteGroupsResponse> reply) {
  drop_repeated(request.groups);
  const auto refused = take_uncoordinated<DeleteGroupsResponse::Group>(broker, request.groups);
  if (request.groups.empty()) return reply({refused});
  broker.groups().remove(request.groups, [reply, refused](DeleteGroupsResponse response) {
    response.groups.insert(response.groups.end(), refused.begin(), refused.end());
    reply(std::move(response));
  });
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
