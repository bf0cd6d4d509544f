// An access control entry. The values of the enumerations are Kafka's codes.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>

namespace oncelog::tools {

enum class ResourceType : std::uint8_t {
  kUnknown,
  kAny,  ///< only in filters
  kTopic,
  kGroup,
  kCluster,
  kTransactionalId,
  kDelegationToken,
  kUser,
};

/// kAny and kMatch occur only in filters.
enum class PatternType : std::uint8_t { kUnknown, kAny, kMatch, kLiteral, kPrefixed };

enum class AclOperation : std::uint8_t {
  kUnknown,
  kAny,  ///< only in filters
  kAll,
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kClusterAction,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,
  kCreateTokens,
  kDescribeTokens,
  kTwoPhaseCommit,
};

/// kAny occurs only in filters.
enum class AclPermission : std::uint8_t { kUnknown, kAny, kDeny, kAllow };

/// The name of the only resource of type kCluster.
inline constexpr const char* kClusterResource = "kafka-cluster";

struct Acl {
  ResourceType resource_type = ResourceType::kUnknown;
  std::string resource_name = {};
  PatternType pattern_type = PatternType::kUnknown;
  std::string principal = {};  ///< such as "User:alice" or "User:*"
  std::string host = {};       ///< an IP address or "*"
  AclOperation operation = AclOperation::kUnknown;
  AclPermission permission = AclPermission::kUnknown;

  friend auto operator<=>(const Acl&, const Acl&) = default;
};

/// A string without a value matches any.
struct AclFilter {
  ResourceType resource_type = ResourceType::kAny;
  std::optional<std::string> resource_name = {};
  PatternType pattern_type = PatternType::kAny;  ///< kMatch: every pattern that covers the name
  std::optional<std::string> principal = {};
  std::optional<std::string> host = {};
  AclOperation operation = AclOperation::kAny;
  AclPermission permission = AclPermission::kAny;
};

}  // namespace oncelog::tools
