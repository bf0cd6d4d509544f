// Requests about groups, and where they go.
#include "tools/broker/groups/apis.h"

#include <algorithm>
#include <cctype>
#include <string>
#include <utility>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/repeated.h"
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

}  // namespace

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

/// One node coordinates everything.
void find_coordinator(Broker& broker, const RequestContext&, FindCoordinatorRequest request,
                      Reply<FindCoordinatorResponse> reply) {
  FindCoordinatorResponse::Coordinator coordinator;
  if (request.key_type != 0 && request.key_type != 1) {
    coordinator.error = KafkaError::kInvalidRequest;
    coordinator.message = "coordinator key type must be 0 (group) or 1 (transaction)";
  } else {
    coordinator.node = broker.options().node_id;
    coordinator.host = broker.options().host;
    coordinator.port = broker.options().port;
  }
  drop_repeated(request.keys);
  FindCoordinatorResponse response;
  for (std::string& key : request.keys)
    response.coordinators.emplace_back(coordinator).key = std::move(key);
  reply(response);
}

void join_group(Broker& broker, const RequestContext& context, JoinGroupRequest request,
                Reply<JoinGroupResponse> reply) {
  // It may wait for minutes, and what ends the wait may come over the same connection.
  context.caller->go_on(context.number);
  broker.groups().join(context, request, reply);
}

void sync_group(Broker& broker, const RequestContext& context, SyncGroupRequest request,
                Reply<SyncGroupResponse> reply) {
  context.caller->go_on(context.number);
  broker.groups().sync(request, reply);
}

void heartbeat(Broker& broker, const RequestContext&, HeartbeatRequest request,
               Reply<HeartbeatResponse> reply) {
  reply({broker.groups().heartbeat(request)});
}

void leave_group(Broker& broker, const RequestContext& context, LeaveGroupRequest request,
                 Reply<LeaveGroupResponse> reply) {
  LeaveGroupResponse response = broker.groups().leave(request);
  // Before version 3 one member leaves, and the answer is about it.
  if (context.version < 3 && !response.members.empty()) response.error = response.members[0].error;
  reply(response);
}

void describe_groups(Broker& broker, const RequestContext& context, DescribeGroupsRequest request,
                     Reply<DescribeGroupsResponse> reply) {
  drop_repeated(request.groups);
  broker.groups().describe(request.groups,
                           [reply, version = context.version,
                            operations = request.operations](DescribeGroupsResponse response) {
                             constexpr std::int16_t kNotFoundFrom = 6;
                             for (DescribeGroupsResponse::Group& group : response.groups) {
                               if (version >= kNotFoundFrom && group.state == "Dead") {
                                 group.error = KafkaError::kGroupIdNotFound;
                                 group.message = text("Group {} not found.", group.name);
                               }
                               if (operations && group.error == KafkaError::kNone)
                                 group.operations = kGroupOperations;
                             }
                             reply(std::move(response));
                           });
}

void list_groups(Broker& broker, const RequestContext&, ListGroupsRequest request,
                 Reply<ListGroupsResponse> reply) {
  broker.groups().list({}, [request, reply](ListGroupsResponse response) {
    std::erase_if(response.groups, [&](const ListGroupsResponse::Group& group) {
      return !matches_group_filter(request.states, group.state) ||
             !matches_group_filter(request.types, group.type);
    });
    reply(std::move(response));
  });
}

void delete_groups(Broker& broker, const RequestContext&, DeleteGroupsRequest request,
                   Reply<DeleteGroupsResponse> reply) {
  broker.groups().remove(request.groups, reply);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
