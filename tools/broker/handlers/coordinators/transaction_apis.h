// The handlers of the APIs for transactions and producer state.
#pragma once

#include "tools/broker/handlers/coordinators/services.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/broker/protocol/messages/transactions.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

// transactions.cc
void init_producer_id(CoordinatorServices&, const RequestContext&, InitProducerIdRequest,
                      Reply<InitProducerIdResponse>);
void add_partitions_to_txn(CoordinatorServices&, const RequestContext&, AddPartitionsToTxnRequest,
                           Reply<AddPartitionsToTxnResponse>);
void add_offsets_to_txn(CoordinatorServices&, const RequestContext&, AddOffsetsToTxnRequest,
                        Reply<AddOffsetsToTxnResponse>);
void end_txn(CoordinatorServices&, const RequestContext&, EndTxnRequest, Reply<EndTxnResponse>);

// producers.cc
void describe_producers(CoordinatorServices&, const RequestContext&, DescribeProducersRequest,
                        Reply<DescribeProducersResponse>);
void describe_transactions(CoordinatorServices&, const RequestContext&, DescribeTransactionsRequest,
                           Reply<DescribeTransactionsResponse>);
void list_transactions(CoordinatorServices&, const RequestContext&, ListTransactionsRequest,
                       Reply<ListTransactionsResponse>);
void write_txn_markers(CoordinatorServices&, const RequestContext&, WriteTxnMarkersRequest,
                       Reply<WriteTxnMarkersResponse>);

// multi_key_requests.cc
void offset_fetch_batch(CoordinatorServices&, const RequestContext&, OffsetFetchBatchRequest,
                        Reply<OffsetFetchBatchResponse>);
void add_partitions_batch(CoordinatorServices&, const RequestContext&, AddPartitionsBatchRequest,
                          Reply<AddPartitionsBatchResponse>);

}  // namespace oncelog::tools::broker
