// The handlers of the table of APIs, but for those of groups. Each file has those of one subject.
#pragma once

#include <optional>

#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/group_offsets.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/protocol/messages/producers.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/broker/protocol/messages/transactions.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class Broker;

// metadata.cc
BrokerNode this_broker(const Broker& broker, const std::string& listener);
void metadata(Broker&, const RequestContext&, MetadataRequest, Reply<MetadataResponse>);
void describe_cluster(Broker&, const RequestContext&, DescribeClusterRequest,
                      Reply<DescribeClusterResponse>);

// produce.cc: nothing is answered when the client wants no acknowledgement
void produce(Broker&, const RequestContext&, ProduceRequest, Reply<std::optional<ProduceResponse>>);

// fetch.cc
void fetch(Broker&, const RequestContext&, FetchPartitionsRequest, Reply<FetchPartitionsResponse>);

// offsets.cc
void list_offsets(Broker&, const RequestContext&, ListOffsetsRequest, Reply<ListOffsetsResponse>);
void offset_for_leader_epoch(Broker&, const RequestContext&, OffsetForLeaderEpochRequest,
                             Reply<OffsetForLeaderEpochResponse>);

// delete_records.cc
void delete_records(Broker&, const RequestContext&, DeleteRecordsRequest,
                    Reply<DeleteRecordsResponse>);

// topic_admin.cc
void create_topics(Broker&, const RequestContext&, CreateTopicsRequest,
                   Reply<CreateTopicsResponse>);
void delete_topics(Broker&, const RequestContext&, DeleteTopicsRequest,
                   Reply<DeleteTopicsResponse>);
void create_partitions(Broker&, const RequestContext&, CreatePartitionsRequest,
                       Reply<CreatePartitionsResponse>);

// configs.cc
void describe_configs(Broker&, const RequestContext&, DescribeConfigsRequest,
                      Reply<DescribeConfigsResponse>);
void alter_configs(Broker&, const RequestContext&, AlterConfigsRequest,
                   Reply<AlterConfigsResponse>);
void change_configs(Broker&, const RequestContext&, ChangeConfigsRequest,
                    Reply<AlterConfigsResponse>);

// transactions.cc
void init_producer_id(Broker&, const RequestContext&, InitProducerIdRequest,
                      Reply<InitProducerIdResponse>);
void add_partitions_to_txn(Broker&, const RequestContext&, AddPartitionsToTxnRequest,
                           Reply<AddPartitionsToTxnResponse>);
/// AddPartitionsToTxn as a partition's leader sends it, which may be this broker.
void add_partitions_for_leader(Broker&, const AddPartitionsToTxnRequest&,
                               const Reply<AddPartitionsToTxnResponse>&);
void add_offsets_to_txn(Broker&, const RequestContext&, AddOffsetsToTxnRequest,
                        Reply<AddOffsetsToTxnResponse>);
void end_txn(Broker&, const RequestContext&, EndTxnRequest, Reply<EndTxnResponse>);

// producers.cc
void describe_producers(Broker&, const RequestContext&, DescribeProducersRequest,
                        Reply<DescribeProducersResponse>);
void describe_transactions(Broker&, const RequestContext&, DescribeTransactionsRequest,
                           Reply<DescribeTransactionsResponse>);
void list_transactions(Broker&, const RequestContext&, ListTransactionsRequest,
                       Reply<ListTransactionsResponse>);
void write_txn_markers(Broker&, const RequestContext&, WriteTxnMarkersRequest,
                       Reply<WriteTxnMarkersResponse>);

// batched.cc
void offset_fetch_batch(Broker&, const RequestContext&, OffsetFetchBatchRequest,
                        Reply<OffsetFetchBatchResponse>);
void add_partitions_batch(Broker&, const RequestContext&, AddPartitionsBatchRequest,
                          Reply<AddPartitionsBatchResponse>);

// replicas.cc
void describe_log_dirs(Broker&, const RequestContext&, DescribeLogDirsRequest,
                       Reply<DescribeLogDirsResponse>);
void list_reassignments(Broker&, const RequestContext&, ListReassignmentsRequest,
                        Reply<ListReassignmentsResponse>);

}  // namespace oncelog::tools::broker
