// The authorization rules of the group APIs.
#pragma once

#include <utility>

#include "tools/broker/authorization/rule.h"
#include "tools/broker/protocol/messages/consumer_group.h"
#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/protocol/messages/group_offsets.h"

namespace oncelog::tools::broker {

/// JoinGroup, Heartbeat, LeaveGroup, ShareFetch and ShareAcknowledge need Read on the group.
template <class Request, class Response>
void authorize_member(const Access& access, Request request, Reply<Response> reply,
                      Next<Request, Response> next) {
  if (access.allows(AclOperation::kRead, ResourceType::kGroup, request.group))
    return next(std::move(request), std::move(reply));
  Response response;
  response.error = KafkaError::kGroupAuthorizationFailed;
  reply(std::move(response));
}
/// Read on the group.
void authorize_sync_group(const Access&, SyncGroupRequest, Reply<SyncGroupResponse>,
                          Next<SyncGroupRequest, SyncGroupResponse>);

/// Describe on each group or transactional id.
void authorize_find_coordinator(const Access&, FindCoordinatorRequest,
                                Reply<FindCoordinatorResponse>,
                                Next<FindCoordinatorRequest, FindCoordinatorResponse>);
/// Describe on each group.
void authorize_describe_groups(const Access&, DescribeGroupsRequest, Reply<DescribeGroupsResponse>,
                               Next<DescribeGroupsRequest, DescribeGroupsResponse>);
/// Lists all groups with Describe on the cluster, and otherwise those with Describe.
void authorize_list_groups(const Access&, ListGroupsRequest, Reply<ListGroupsResponse>,
                           Next<ListGroupsRequest, ListGroupsResponse>);
/// Delete on each group.
void authorize_delete_groups(const Access&, DeleteGroupsRequest, Reply<DeleteGroupsResponse>,
                             Next<DeleteGroupsRequest, DeleteGroupsResponse>);

/// Read on the group, then Read on each topic.
void authorize_offset_commit(const Access&, OffsetCommitRequest, Reply<OffsetCommitResponse>,
                             Next<OffsetCommitRequest, OffsetCommitResponse>);
/// Write on the transactional id, then as OffsetCommit.
void authorize_txn_offset_commit(const Access&, TxnOffsetCommitRequest,
                                 Reply<TxnOffsetCommitResponse>,
                                 Next<TxnOffsetCommitRequest, TxnOffsetCommitResponse>);
/// Describe on each group, then Describe on each topic. A request for all of a group's offsets
/// omits the other topics.
void authorize_offset_fetch(const Access&, OffsetFetchBatchRequest, Reply<OffsetFetchBatchResponse>,
                            Next<OffsetFetchBatchRequest, OffsetFetchBatchResponse>);
/// Delete on the group, then Read on each topic.
void authorize_offset_delete(const Access&, OffsetDeleteRequest, Reply<OffsetDeleteResponse>,
                             Next<OffsetDeleteRequest, OffsetDeleteResponse>);

/// Read on the group, then Describe on each subscribed topic.
void authorize_consumer_heartbeat(const Access& access, ConsumerHeartbeatRequest request,
                                  Reply<ConsumerHeartbeatResponse> reply,
                                  Next<ConsumerHeartbeatRequest, ConsumerHeartbeatResponse> next);
/// Describe on each group, then Describe on each of its assigned topics.
void authorize_consumer_describe(const Access& access, ConsumerDescribeRequest request,
                                 Reply<ConsumerDescribeResponse> reply,
                                 Next<ConsumerDescribeRequest, ConsumerDescribeResponse> next);

}  // namespace oncelog::tools::broker
