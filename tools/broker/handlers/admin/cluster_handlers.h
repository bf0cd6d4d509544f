// The handlers that a cluster member uses in place of the single node's, or in addition to them.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/broker/protocol/messages/topic_partitions.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class Broker;
struct Api;

// cluster_metadata_apis.cc
void cluster_metadata(Broker&, const RequestContext&, MetadataRequest, Reply<MetadataResponse>);
void describe_topic_partitions(Broker&, const RequestContext&, DescribeTopicPartitionsRequest,
                               Reply<DescribeTopicPartitionsResponse>);
/// Sets the brokers and the controller id.
void describe_brokers(Broker& broker, const std::string& listener, bool include_fenced,
                      DescribeClusterResponse& response);

// forwarded_requests.cc
/// Passes a whole request to the active controller, except for invalid configuration changes, which
/// it refuses. Ends the connection if forwarding fails.
void forward_request(Broker& broker, const RequestContext& context, const Api& api,
                     std::span<std::byte> request, std::function<void(Encoded)> reply);

// cluster_admin_apis.cc
void describe_features(Broker& broker, std::int16_t version, ApiVersionsResponse& response);
/// The dynamic settings of a broker, or of all brokers if `resource` is empty, on top of `configs`.
void add_dynamic_configs(Broker& broker, const std::string& resource,
                         std::vector<DescribeConfigsResponse::Config>& configs);
void alter_replica_log_dirs(Broker&, const RequestContext&, AlterReplicaLogDirsRequest,
                            Reply<AlterReplicaLogDirsResponse>);

}  // namespace oncelog::tools::broker
