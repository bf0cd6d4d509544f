// The authorization rules of the APIs for records, metadata, topics and configurations. They
// decide as Kafka does, and return the same error whether or not a named topic exists.
#pragma once

#include <optional>

#include "tools/broker/authorization/rule.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/fetch.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/offsets.h"
#include "tools/broker/protocol/messages/produce.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/broker/protocol/messages/topic_partitions.h"
#include "tools/broker/protocol/messages/topics.h"

namespace oncelog::tools::broker {

// record_rules.cc
void authorize_produce(const Access&, ProduceRequest, Reply<std::optional<ProduceResponse>>,
                       Next<ProduceRequest, std::optional<ProduceResponse>>);
void authorize_fetch(const Access&, FetchPartitionsRequest, Reply<FetchPartitionsResponse>,
                     Next<FetchPartitionsRequest, FetchPartitionsResponse>);
void authorize_list_offsets(const Access&, ListOffsetsRequest, Reply<ListOffsetsResponse>,
                            Next<ListOffsetsRequest, ListOffsetsResponse>);
void authorize_epoch_offsets(const Access&, OffsetForLeaderEpochRequest,
                             Reply<OffsetForLeaderEpochResponse>,
                             Next<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>);
void authorize_delete_records(const Access&, DeleteRecordsRequest, Reply<DeleteRecordsResponse>,
                              Next<DeleteRecordsRequest, DeleteRecordsResponse>);

// metadata_rules.cc
void authorize_metadata(const Access&, MetadataRequest, Reply<MetadataResponse>,
                        Next<MetadataRequest, MetadataResponse>);
void authorize_topic_partitions(
    const Access&, DescribeTopicPartitionsRequest, Reply<DescribeTopicPartitionsResponse>,
    Next<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>);
void authorize_describe_cluster(const Access&, DescribeClusterRequest,
                                Reply<DescribeClusterResponse>,
                                Next<DescribeClusterRequest, DescribeClusterResponse>);

// topic_rules.cc
void authorize_create_topics(const Access&, CreateTopicsRequest, Reply<CreateTopicsResponse>,
                             Next<CreateTopicsRequest, CreateTopicsResponse>);
void authorize_delete_topics(const Access&, DeleteTopicsRequest, Reply<DeleteTopicsResponse>,
                             Next<DeleteTopicsRequest, DeleteTopicsResponse>);
void authorize_create_partitions(const Access&, CreatePartitionsRequest,
                                 Reply<CreatePartitionsResponse>,
                                 Next<CreatePartitionsRequest, CreatePartitionsResponse>);
void authorize_replica_moves(const Access&, AlterReplicaLogDirsRequest,
                             Reply<AlterReplicaLogDirsResponse>,
                             Next<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>);

// config_rules.cc
void authorize_describe_configs(const Access&, DescribeConfigsRequest,
                                Reply<DescribeConfigsResponse>,
                                Next<DescribeConfigsRequest, DescribeConfigsResponse>);
void authorize_alter_configs(const Access&, AlterConfigsRequest, Reply<AlterConfigsResponse>,
                             Next<AlterConfigsRequest, AlterConfigsResponse>);
void authorize_change_configs(const Access&, ChangeConfigsRequest, Reply<AlterConfigsResponse>,
                              Next<ChangeConfigsRequest, AlterConfigsResponse>);

}  // namespace oncelog::tools::broker
