// Asks the broker's authorizer, and reports denials.
#include "tools/broker/authorization/access.h"

#include "tools/broker/node/node.h"
#include "tools/broker/protocol/operations.h"
#include "tools/broker/security/denial_log.h"
#include "tools/broker/security/security_state.h"

namespace oncelog::tools::broker {

Access::Access(Node& broker, const SecurityState& security, DenialLog& denials,
               const RequestContext& context)
    : broker_(&broker),
      security_(&security),
      denials_(&denials),
      principal_(context.principal),
      host_(context.client_host),
      version_(context.version) {}

bool Access::allows(AclOperation operation, ResourceType type, const std::string& name) const {
  if (would_allow(operation, type, name)) return true;
  denials_->report(broker_->loop().now_ms(), {principal_, host_, operation, type, name});
  return false;
}

bool Access::allows_topic(AclOperation operation, const std::string& topic) const {
  return allows(operation, ResourceType::kTopic, topic);
}

bool Access::allows_cluster(AclOperation operation) const {
  return allows(operation, ResourceType::kCluster, kClusterResource);
}

bool Access::would_allow(AclOperation operation, ResourceType type, const std::string& name) const {
  return security_->allows(principal_, host_, operation, type, name);
}

bool Access::would_allow_cluster(AclOperation operation) const {
  return would_allow(operation, ResourceType::kCluster, kClusterResource);
}

bool Access::allows_any(AclOperation operation, ResourceType type) const {
  return security_->allows_any(principal_, host_, operation, type);
}

std::int32_t Access::operations(ResourceType type, const std::string& name) const {
  std::int32_t applicable = kClusterOperations;
  if (type == ResourceType::kTopic) applicable = kTopicOperations;
  if (type == ResourceType::kGroup) applicable = kGroupOperations;
  std::int32_t allowed = 0;
  for (int code = 0; (applicable >> code) != 0; ++code) {
    const std::int32_t bit = applicable & (1 << code);
    if (bit != 0 && would_allow(static_cast<AclOperation>(code), type, name)) allowed |= bit;
  }
  return allowed;
}

std::uint64_t Access::acl_version() const {
  return security_->version();
}

}  // namespace oncelog::tools::broker
