// The authorization rules of the producer and transaction APIs.
//
// Rules apply to requests from the network. A broker's own markers and verifications for its own
// partitions do not pass through them, and those for other brokers carry its own principal.
#pragma once

#include "tools/broker/authorization/rule.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/broker/protocol/messages/transactions.h"

namespace oncelog::tools::broker {

/// Write on the transactional id. Without one, IdempotentWrite on the cluster or Write on any
/// topic.
void authorize_init_producer_id(const Access&, InitProducerIdRequest, Reply<InitProducerIdResponse>,
                                Next<InitProducerIdRequest, InitProducerIdResponse>);
/// Up to version 3, Write on the transactional id and on all topics. Later versions are for brokers
/// and need ClusterAction.
void authorize_add_partitions(const Access&, AddPartitionsBatchRequest,
                              Reply<AddPartitionsBatchResponse>,
                              Next<AddPartitionsBatchRequest, AddPartitionsBatchResponse>);
/// Write on the transactional id, then Read on the group.
void authorize_add_offsets(const Access&, AddOffsetsToTxnRequest, Reply<AddOffsetsToTxnResponse>,
                           Next<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>);
/// Write on the transactional id.
void authorize_end_txn(const Access&, EndTxnRequest, Reply<EndTxnResponse>,
                       Next<EndTxnRequest, EndTxnResponse>);
/// ClusterAction, or Alter on the cluster for an operator who aborts a transaction.
void authorize_write_txn_markers(const Access&, WriteTxnMarkersRequest,
                                 Reply<WriteTxnMarkersResponse>,
                                 Next<WriteTxnMarkersRequest, WriteTxnMarkersResponse>);
/// Read on each topic.
void authorize_describe_producers(const Access&, DescribeProducersRequest,
                                  Reply<DescribeProducersResponse>,
                                  Next<DescribeProducersRequest, DescribeProducersResponse>);
/// Describe on each transactional id. Omits the topics without Describe.
void authorize_describe_transactions(
    const Access&, DescribeTransactionsRequest, Reply<DescribeTransactionsResponse>,
    Next<DescribeTransactionsRequest, DescribeTransactionsResponse>);
/// Lists the transactional ids with Describe.
void authorize_list_transactions(const Access&, ListTransactionsRequest,
                                 Reply<ListTransactionsResponse>,
                                 Next<ListTransactionsRequest, ListTransactionsResponse>);

}  // namespace oncelog::tools::broker
