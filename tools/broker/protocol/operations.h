// Authorized operations (KIP-430), as bit sets of Kafka's ACL operation codes. Handlers report all
// that apply to a resource type, and the authorization rules remove those that are denied.
#pragma once

#include <cstdint>
#include <limits>

namespace oncelog::tools::broker {

enum AclOperationBit : std::int32_t {
  kAclRead = 1 << 3,
  kAclWrite = 1 << 4,
  kAclCreate = 1 << 5,
  kAclDelete = 1 << 6,
  kAclAlter = 1 << 7,
  kAclDescribe = 1 << 8,
  kAclClusterAction = 1 << 9,
  kAclDescribeConfigs = 1 << 10,
  kAclAlterConfigs = 1 << 11,
  kAclIdempotentWrite = 1 << 12,
};

/// The client did not request the operations.
inline constexpr std::int32_t kOperationsOmitted = std::numeric_limits<std::int32_t>::min();
inline constexpr std::int32_t kGroupOperations =
    kAclRead | kAclDelete | kAclDescribe | kAclDescribeConfigs | kAclAlterConfigs;
inline constexpr std::int32_t kTopicOperations = kAclRead | kAclWrite | kAclCreate | kAclDelete |
                                                 kAclAlter | kAclDescribe | kAclDescribeConfigs |
                                                 kAclAlterConfigs;
inline constexpr std::int32_t kClusterOperations = kAclCreate | kAclAlter | kAclDescribe |
                                                   kAclClusterAction | kAclDescribeConfigs |
                                                   kAclAlterConfigs | kAclIdempotentWrite;

}  // namespace oncelog::tools::broker
