// The APIs of consumer groups, as the table of APIs takes them.
//
// Deliberate differences from Kafka 4.4:
// * A waiting JoinGroup returns an error at once if its client closes its sending side.
// * DescribeGroups gives the host of a member's latest JoinGroup.
// * OffsetCommit with an empty group id gets INVALID_GROUP_ID.
// * OffsetFetch returns a repeated partition with metadata once. With a member epoch but no member
//   id it gets UNKNOWN_MEMBER_ID, where Kafka returns UNKNOWN_SERVER_ERROR.
// * A stored group that cannot be decoded is logged as `group_unreadable`, and affects no other. A
//   classic join replaces it and keeps its offsets.
//
// In KIP-848 groups:
// * A static member can repeat a join whose response was lost. Kafka returns
//   UNRELEASED_INSTANCE_ID, which ends the consumer.
// * A join replaces the whole subscription. In Kafka, a static member that changes from a pattern
//   to names keeps the pattern's partitions.
// * If the last KIP-848 member is static and returns as a classic one, the group is converted at
//   its next rebalance instead of at once.
// * A pattern is resolved before the heartbeat's response. A sole member and a classic member do
//   not wait for the assignment interval.
// * A member without topics does not affect the others. Kafka's range assignor can then leave all
//   partitions unassigned.
// * If a dynamic member rejoins as the successor of a static one, its own partitions are
//   reassigned. Kafka can leave them without an owner.
// * An empty group keeps its offsets for the retention time. Kafka expires them by their commit
//   time alone.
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
