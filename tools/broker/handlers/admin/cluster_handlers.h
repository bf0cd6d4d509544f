// The handlers that a cluster member uses in addition to the single node's.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tools/broker/handlers/admin/services.h"
#include "tools/broker/protocol/messages/api_versions.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/protocol/messages/metadata.h"
#include "tools/broker/protocol/messages/replicas.h"
#include "tools/broker/protocol/messages/topic_partitions.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

class Access;

// metadata.cc
void describe_topic_partitions(AdminServices&, const RequestContext&,
                               DescribeTopicPartitionsRequest,
                               Reply<DescribeTopicPartitionsResponse>);

// forwarded_requests.cc
struct ForwardedApi {
  std::int16_t key = 0;
  std::string_view name;
  WireFormat format;  ///< of the request
};
/// Passes a whole request to the active controller, except for invalid configuration changes, which
/// it refuses. Ends the connection if forwarding fails.
void forward_request(AdminServices& broker, const Access& access, const RequestContext& context,
                     const ForwardedApi& api, std::span<std::byte> request,
                     std::function<void(Encoded)> reply);

// cluster_admin_apis.cc
void describe_features(AdminServices& broker, std::int16_t version, ApiVersionsResponse& response);
/// The dynamic settings of a broker, or of all brokers if `resource` is empty, on top of `configs`.
void add_dynamic_configs(AdminServices& broker, const std::string& resource,
                         std::vector<DescribeConfigsResponse::Config>& configs);
void alter_replica_log_dirs(AdminServices&, const RequestContext&, AlterReplicaLogDirsRequest,
                            Reply<AlterReplicaLogDirsResponse>);

}  // namespace oncelog::tools::broker
