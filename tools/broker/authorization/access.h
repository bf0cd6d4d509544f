// The permissions of the client that sent a request.
#pragma once

#include <cstdint>
#include <string>

#include "tools/broker/node/node.h"
#include "tools/broker/requests/request.h"
#include "tools/common/metadata/acl.h"

namespace oncelog::tools::broker {

class DenialLog;
class SecurityState;

/// Decides with the ACLs that are current at each call. Without an authorizer it allows everything.
///
/// THREADS  any loop. LIFETIME  borrows only the broker, so a reply may keep a copy.
class Access {
 public:
  Access(Node& broker, const SecurityState& security, DenialLog& denials,
         const RequestContext& context);

  /// Logs and counts a denial. Use it for resources that the request names.
  bool allows(AclOperation operation, ResourceType type, const std::string& name) const;
  bool allows_topic(AclOperation operation, const std::string& topic) const;
  bool allows_cluster(AclOperation operation) const;
  /// Does not log. Use it to filter listings, and where another ACL can grant the same access.
  bool would_allow(AclOperation operation, ResourceType type, const std::string& name) const;
  bool would_allow_cluster(AclOperation operation) const;
  /// Whether the operation is allowed on at least one resource of the type. Does not log.
  bool allows_any(AclOperation operation, ResourceType type) const;
  /// The authorized operations (KIP-430) on a topic, a group or the cluster.
  std::int32_t operations(ResourceType type, const std::string& name) const;

  /// Changes with the ACLs.
  std::uint64_t acl_version() const;
  Node& broker() const { return *broker_; }
  /// Of the request.
  std::int16_t version() const { return version_; }

 private:
  Node* broker_;
  const SecurityState* security_;
  DenialLog* denials_;
  std::string principal_;
  std::string host_;
  std::int16_t version_;
};

}  // namespace oncelog::tools::broker
