// Requests about groups, and where they go.
#include "tools/broker/groups/apis.h"

#include "tools/broker/broker.h"
#include "tools/broker/groups/groups.h"
#include "tools/broker/repeated.h"

namespace oncelog::tools::broker {

// NOLINTBEGIN(performance-unnecessary-value-param): the table of APIs gives requests away.

/// One node coordinates everything.
void find_coordinator(Broker& broker, const RequestContext&, FindCoordinatorRequest request,
                      Reply<FindCoordinatorResponse> reply) {
  FindCoordinatorResponse response;
  if (request.key_type != 0 && request.key_type != 1) {
    response.error = KafkaError::kInvalidRequest;
    response.message = "coordinator key type must be 0 (group) or 1 (transaction)";
  } else {
    response.node = broker.options().node_id;
    response.host = broker.options().host;
    response.port = broker.options().port;
  }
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

void describe_groups(Broker& broker, const RequestContext&, DescribeGroupsRequest request,
                     Reply<DescribeGroupsResponse> reply) {
  drop_repeated(request.groups);
  broker.groups().describe(request.groups, reply);
}

void list_groups(Broker& broker, const RequestContext&, ListGroupsRequest request,
                 Reply<ListGroupsResponse> reply) {
  broker.groups().list(request.states, reply);
}

void delete_groups(Broker& broker, const RequestContext&, DeleteGroupsRequest request,
                   Reply<DeleteGroupsResponse> reply) {
  broker.groups().remove(request.groups, reply);
}

// NOLINTEND(performance-unnecessary-value-param)

}  // namespace oncelog::tools::broker
