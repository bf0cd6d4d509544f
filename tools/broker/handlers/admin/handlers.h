// The handlers of the APIs for metadata, topics, configuration and data directories.
//
// Deliberate differences from Kafka 4.4, besides error messages and the order of elements:
// * A single node's internal topics have leader epoch -1 in Metadata.
// * On a single node, a change of topics responds when it is done, whatever the request's timeout.
//   Metadata waits for the topics that it creates.
// * CreateTopics returns no topic id with `validate_only`, and refuses `a_b` after `a.b` in the
//   same request.
// * DeleteTopics 6 returns a null name for an empty one.
// * DescribeConfigs has other `synonyms` and `documentation`. It reports a default that is set in
//   hours or minutes also in milliseconds, as static broker configuration.
// * AlterConfigs returns INVALID_REQUEST for a repeated resource, and ignores blanks when it
//   subtracts from a list.
// * A name that is repeated in a describe request appears once in the response.
#pragma once

#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/broker/protocol/messages/topics.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

// metadata.cc
void metadata(AdminServices&, const RequestContext&, MetadataRequest, Reply<MetadataResponse>);
void describe_cluster(AdminServices&, const RequestContext&, DescribeClusterRequest,
                      Reply<DescribeClusterResponse>);

// topic_admin.cc
void create_topics(AdminServices&, const RequestContext&, CreateTopicsRequest,
                   Reply<CreateTopicsResponse>);
void delete_topics(AdminServices&, const RequestContext&, DeleteTopicsRequest,
                   Reply<DeleteTopicsResponse>);
void create_partitions(AdminServices&, const RequestContext&, CreatePartitionsRequest,
                       Reply<CreatePartitionsResponse>);

// configs.cc
void describe_configs(AdminServices&, const RequestContext&, DescribeConfigsRequest,
                      Reply<DescribeConfigsResponse>);
void alter_configs(AdminServices&, const RequestContext&, AlterConfigsRequest,
                   Reply<AlterConfigsResponse>);
void change_configs(AdminServices&, const RequestContext&, ChangeConfigsRequest,
                    Reply<AlterConfigsResponse>);

// log_dirs.cc
void describe_log_dirs(AdminServices&, const RequestContext&, DescribeLogDirsRequest,
                       Reply<DescribeLogDirsResponse>);
void list_reassignments(AdminServices&, const RequestContext&, ListReassignmentsRequest,
                        Reply<ListReassignmentsResponse>);

}  // namespace oncelog::tools::broker
