// The responses of a broker that started without its group and transaction coordinators, because a
// partition of an internal topic is in an offline data directory.
#pragma once

#include "tools/broker/protocol/messages/group_admin.h"
#include "tools/broker/protocol/messages/group_membership.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker {

/// Sets COORDINATOR_NOT_AVAILABLE, which clients retry, for everything that `request` names.
template <class Request, class Response>
void refuse_without_coordinator(const Request&, Response& response) {
  response.error = KafkaError::kCoordinatorNotAvailable;
}
void refuse_without_coordinator(const FindCoordinatorRequest&, FindCoordinatorResponse&);
void refuse_without_coordinator(const OffsetCommitRequest&, OffsetCommitResponse&);
void refuse_without_coordinator(const TxnOffsetCommitRequest&, TxnOffsetCommitResponse&);
void refuse_without_coordinator(const OffsetFetchBatchRequest&, OffsetFetchBatchResponse&);
void refuse_without_coordinator(const DescribeGroupsRequest&, DescribeGroupsResponse&);
void refuse_without_coordinator(const DeleteGroupsRequest&, DeleteGroupsResponse&);
void refuse_without_coordinator(const AddPartitionsBatchRequest&, AddPartitionsBatchResponse&);
void refuse_without_coordinator(const DescribeTransactionsRequest&, DescribeTransactionsResponse&);

}  // namespace oncelog::tools::broker
