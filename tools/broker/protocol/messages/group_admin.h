// FindCoordinator, DescribeGroups, ListGroups, DeleteGroups: groups as tools see them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/operations.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct FindCoordinatorRequest {
  std::vector<std::string> keys;  ///< exactly one before version 4
  std::int8_t key_type = 0;       ///< 0: a group, 1: a transactional id, 2: a share partition
};
inline void describe(Wire& wire, FindCoordinatorRequest& it) {
  if (wire.version() <= 3) wire.string(sole_element(it.keys));
  if (wire.version() >= 1) wire.int8(it.key_type);
  if (wire.version() >= 4) wire.array(it.keys);
  wire.tags();
}

struct FindCoordinatorResponse {
  struct Coordinator {
    std::string key;
    KafkaError error = KafkaError::kNone;
    std::optional<std::string> message;
    std::int32_t node = -1;
    std::string host;
    std::int32_t port = -1;
  };
  std::vector<Coordinator> coordinators;  ///< exactly one before version 4
};
inline void describe(Wire& wire, FindCoordinatorResponse::Coordinator& it) {
  if (wire.version() >= 4) {
    wire.string(it.key);
  } else {
    wire.error(it.error);
    if (wire.version() >= 1) wire.nullable_string(it.message);
  }
  wire.int32(it.node);
  wire.string(it.host);
  wire.int32(it.port);
  if (wire.version() >= 4) {
    wire.error(it.error);
    wire.nullable_string(it.message);
  }
  wire.tags();
}
inline void describe(Wire& wire, FindCoordinatorResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  if (wire.version() <= 3) return describe(wire, sole_element(it.coordinators));
  wire.array(it.coordinators);
  wire.tags();
}

struct DescribeGroupsRequest {
  std::vector<std::string> groups;
  bool operations = false;
};
inline void describe(Wire& wire, DescribeGroupsRequest& it) {
  wire.array(it.groups);
  if (wire.version() >= 3) wire.boolean(it.operations);
  wire.tags();
}

struct DescribeGroupsResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string client_id;
    std::string client_host;
    std::string metadata;
    std::string assignment;
  };
  struct Group {
    KafkaError error = KafkaError::kNone;
    std::string name;
    std::string state;
    std::string protocol_type;
    std::string protocol;
    std::vector<Member> members;
    std::int32_t operations = kOperationsOmitted;
    std::optional<std::string> message = {};
  };
  std::vector<Group> groups;
};
inline void describe(Wire& wire, DescribeGroupsResponse::Member& it) {
  wire.string(it.id);
  if (wire.version() >= 4) wire.nullable_string(it.instance);
  wire.string(it.client_id);
  wire.string(it.client_host);
  wire.bytes(it.metadata);
  wire.bytes(it.assignment);
  wire.tags();
}
inline void describe(Wire& wire, DescribeGroupsResponse::Group& it) {
  wire.error(it.error);
  if (wire.version() >= 6) wire.nullable_string(it.message);
  wire.string(it.name);
  wire.string(it.state);
  wire.string(it.protocol_type);
  wire.string(it.protocol);
  wire.array(it.members);
  if (wire.version() >= 3) wire.int32(it.operations);
  wire.tags();
}
inline void describe(Wire& wire, DescribeGroupsResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.array(it.groups);
  wire.tags();
}

struct ListGroupsRequest {
  std::vector<std::string> states;      ///< empty: all
  std::vector<std::string> types = {};  ///< empty: all
};
inline void describe(Wire& wire, ListGroupsRequest& it) {
  if (wire.version() >= 4) wire.array(it.states);
  if (wire.version() >= 5) wire.array(it.types);
  wire.tags();
}

struct ListGroupsResponse {
  struct Group {
    std::string name;
    std::string protocol_type;
    std::string state;
    std::string type = "classic";
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Group> groups;
};
inline void describe(Wire& wire, ListGroupsResponse::Group& it) {
  wire.string(it.name);
  wire.string(it.protocol_type);
  if (wire.version() >= 4) wire.string(it.state);
  if (wire.version() >= 5) wire.string(it.type);
  wire.tags();
}
inline void describe(Wire& wire, ListGroupsResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  wire.array(it.groups);
  wire.tags();
}

struct DeleteGroupsRequest {
  std::vector<std::string> groups;
};
inline void describe(Wire& wire, DeleteGroupsRequest& it) {
  wire.array(it.groups);
  wire.tags();
}

struct DeleteGroupsResponse {
  struct Group {
    std::string name;
    KafkaError error = KafkaError::kNone;
  };
  std::vector<Group> groups;
};
inline void describe(Wire& wire, DeleteGroupsResponse::Group& it) {
  wire.string(it.name);
  wire.error(it.error);
  wire.tags();
}
inline void describe(Wire& wire, DeleteGroupsResponse& it) {
  describe_throttle(wire);
  wire.array(it.groups);
  wire.tags();
}

}  // namespace oncelog::tools::broker
