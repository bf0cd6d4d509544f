// The APIs of consumer groups, as the table of APIs takes them.
#pragma once

#include <cstdint>

#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

void find_coordinator(CoordinatorServices& broker, const RequestContext& context,
                      FindCoordinatorRequest request, Reply<FindCoordinatorResponse> reply);
void join_group(CoordinatorServices& broker, const RequestContext& context,
                JoinGroupRequest request, Reply<JoinGroupResponse> reply);
void sync_group(CoordinatorServices& broker, const RequestContext& context,
                SyncGroupRequest request, Reply<SyncGroupResponse> reply);
void heartbeat(CoordinatorServices& broker, const RequestContext& context, HeartbeatRequest request,
               Reply<HeartbeatResponse> reply);
void leave_group(CoordinatorServices& broker, const RequestContext& context,
                 LeaveGroupRequest request, Reply<LeaveGroupResponse> reply);
void offset_commit(CoordinatorServices& broker, const RequestContext& context,
                   OffsetCommitRequest request, Reply<OffsetCommitResponse> reply);
void txn_offset_commit(CoordinatorServices& broker, const RequestContext& context,
                       TxnOffsetCommitRequest request, Reply<TxnOffsetCommitResponse> reply);
void offset_fetch(CoordinatorServices& broker, const RequestContext& context,
                  OffsetFetchRequest request, Reply<OffsetFetchResponse> reply);
void offset_delete(CoordinatorServices& broker, const RequestContext& context,
                   OffsetDeleteRequest request, Reply<OffsetDeleteResponse> reply);
void describe_groups(CoordinatorServices& broker, const RequestContext& context,
                     DescribeGroupsRequest request, Reply<DescribeGroupsResponse> reply);
void list_groups(CoordinatorServices& broker, const RequestContext& context,
                 ListGroupsRequest request, Reply<ListGroupsResponse> reply);
void delete_groups(CoordinatorServices& broker, const RequestContext& context,
                   DeleteGroupsRequest request, Reply<DeleteGroupsResponse> reply);

void consumer_heartbeat(CoordinatorServices& broker, const RequestContext& context,
                        ConsumerHeartbeatRequest request, Reply<ConsumerHeartbeatResponse> reply);
void consumer_describe(CoordinatorServices& broker, const RequestContext&,
                       ConsumerDescribeRequest request, Reply<ConsumerDescribeResponse> reply);

}  // namespace oncelog::tools::broker
