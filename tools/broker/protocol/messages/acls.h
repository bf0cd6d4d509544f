// ACLs: DescribeAcls, CreateAcls, DeleteAcls, from version 1 on.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "tools/broker/protocol/wire.h"
#include "tools/common/metadata/acl.h"

namespace oncelog::tools::broker {

/// An enumeration that is sent as an int8. A reader may get a value without an enumerator.
template <class Code>
void describe_code(Wire& wire, Code& value) {
  auto code = static_cast<std::int8_t>(value);
  wire.int8(code);
  value = static_cast<Code>(code);
}

/// An Acl or an AclFilter.
template <class Fields>
void describe_acl(Wire& wire, Fields& it) {
  const auto describe_text = [&wire](auto& value) {
    if constexpr (std::is_same_v<Fields, Acl>) {
      wire.string(value);
    } else {
      wire.nullable_string(value);
    }
  };
  describe_code(wire, it.resource_type);
  describe_text(it.resource_name);
  describe_code(wire, it.pattern_type);
  describe_text(it.principal);
  describe_text(it.host);
  describe_code(wire, it.operation);
  describe_code(wire, it.permission);
  wire.tags();
}

struct DescribeAclsRequest {
  AclFilter filter;
};
inline void describe(Wire& wire, DescribeAclsRequest& it) {
  describe_acl(wire, it.filter);
}

struct DescribeAclsResponse {
  struct Entry {
    std::string principal;
    std::string host;
    AclOperation operation = AclOperation::kUnknown;
    AclPermission permission = AclPermission::kUnknown;
  };
  struct Resource {
    ResourceType type = ResourceType::kUnknown;
    std::string name;
    PatternType pattern_type = PatternType::kUnknown;
    std::vector<Entry> acls = {};
  };
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = {};
  std::vector<Resource> resources = {};
};
inline void describe(Wire& wire, DescribeAclsResponse::Entry& it) {
  wire.string(it.principal);
  wire.string(it.host);
  describe_code(wire, it.operation);
  describe_code(wire, it.permission);
  wire.tags();
}
inline void describe(Wire& wire, DescribeAclsResponse::Resource& it) {
  describe_code(wire, it.type);
  wire.string(it.name);
  describe_code(wire, it.pattern_type);
  wire.array(it.acls);
  wire.tags();
}
inline void describe(Wire& wire, DescribeAclsResponse& it) {
  describe_throttle(wire);
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.resources);
  wire.tags();
}

struct CreateAclsRequest {
  std::vector<Acl> acls;
};
inline void describe(Wire& wire, CreateAclsRequest& it) {
  wire.array(it.acls, &describe_acl<Acl>);
  wire.tags();
}

struct CreateAclsResponse {
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
  };
  std::vector<Result> results;  ///< in the order of the request
};
inline void describe(Wire& wire, CreateAclsResponse::Result& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.tags();
}
inline void describe(Wire& wire, CreateAclsResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

struct DeleteAclsRequest {
  std::vector<AclFilter> filters;
};
inline void describe(Wire& wire, DeleteAclsRequest& it) {
  wire.array(it.filters, &describe_acl<AclFilter>);
  wire.tags();
}

struct DeleteAclsResponse {
  struct Match {
    Acl acl;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
  };
  struct Result {
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message = {};
    std::vector<Match> matches = {};
  };
  std::vector<Result> results;  ///< in the order of the request
};
inline void describe(Wire& wire, DeleteAclsResponse::Match& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  describe_acl(wire, it.acl);
}
inline void describe(Wire& wire, DeleteAclsResponse::Result& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.array(it.matches);
  wire.tags();
}
inline void describe(Wire& wire, DeleteAclsResponse& it) {
  describe_throttle(wire);
  wire.array(it.results);
  wire.tags();
}

}  // namespace oncelog::tools::broker
