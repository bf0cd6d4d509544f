// JoinGroup, SyncGroup, Heartbeat, LeaveGroup: how the members of a group agree on who reads what.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// One way to share the work that a member knows, and what it says about itself for it.
struct GroupProtocol {
  std::string name;
  std::string metadata;
  friend bool operator==(const GroupProtocol&, const GroupProtocol&) = default;
};
inline void describe(Wire& wire, GroupProtocol& it) {
  wire.string(it.name);
  wire.bytes(it.metadata);
}

struct JoinGroupRequest {
  std::string group;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = -1;    ///< -1: as the session's
  std::string member;                        ///< empty: a new one
  std::optional<std::string> instance = {};  ///< of a static member
  std::string protocol_type;
  std::vector<GroupProtocol> protocols;  ///< the preferred one first
};
inline void describe(Wire& wire, JoinGroupRequest& it) {
  wire.string(it.group);
  wire.int32(it.session_timeout_ms);
  if (wire.version() >= 1) wire.int32(it.rebalance_timeout_ms);
  wire.string(it.member);
  if (wire.version() >= 5) wire.nullable_string(it.instance);
  wire.string(it.protocol_type);
  wire.array(it.protocols);
}

struct JoinGroupResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    std::string metadata;
  };
  KafkaError error = KafkaError::kNone;
  std::int32_t generation = -1;
  std::string protocol;
  std::string leader;
  std::string member;
  std::vector<Member> members;  ///< only the leader is told
};
inline void describe(Wire& wire, JoinGroupResponse::Member& it) {
  wire.string(it.id);
  if (wire.version() >= 5) wire.nullable_string(it.instance);
  wire.bytes(it.metadata);
}
inline void describe(Wire& wire, JoinGroupResponse& it) {
  if (wire.version() >= 2) describe_throttle(wire);
  wire.error(it.error);
  wire.int32(it.generation);
  wire.string(it.protocol);
  wire.string(it.leader);
  wire.string(it.member);
  wire.array(it.members);
}

struct SyncGroupRequest {
  struct Assignment {
    std::string member;
    std::string assignment;
  };
  std::string group;
  std::int32_t generation = -1;
  std::string member;
  std::optional<std::string> instance = {};
  std::vector<Assignment> assignments = {};  ///< only the leader has any
};
inline void describe(Wire& wire, SyncGroupRequest::Assignment& it) {
  wire.string(it.member);
  wire.bytes(it.assignment);
}
inline void describe(Wire& wire, SyncGroupRequest& it) {
  wire.string(it.group);
  wire.int32(it.generation);
  wire.string(it.member);
  if (wire.version() >= 3) wire.nullable_string(it.instance);
  wire.array(it.assignments);
}

struct SyncGroupResponse {
  KafkaError error = KafkaError::kNone;
  std::string assignment;
};
inline void describe(Wire& wire, SyncGroupResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  wire.bytes(it.assignment);
}

struct HeartbeatRequest {
  std::string group;
  std::int32_t generation = -1;
  std::string member;
  std::optional<std::string> instance = {};
};
inline void describe(Wire& wire, HeartbeatRequest& it) {
  wire.string(it.group);
  wire.int32(it.generation);
  wire.string(it.member);
  if (wire.version() >= 3) wire.nullable_string(it.instance);
}

struct HeartbeatResponse {
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, HeartbeatResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
}

struct LeaveGroupRequest {
  struct Member {
    std::string id;  ///< may be empty with an instance
    std::optional<std::string> instance;
  };
  std::string group;
  std::vector<Member> members;  ///< one before version 3
};
inline void describe(Wire& wire, LeaveGroupRequest::Member& it) {
  wire.string(it.id);
  if (wire.version() >= 3) wire.nullable_string(it.instance);
}
inline void describe(Wire& wire, LeaveGroupRequest& it) {
  wire.string(it.group);
  if (wire.version() >= 3) {
    wire.array(it.members);
  } else {
    it.members.resize(1);
    describe(wire, it.members.front());
  }
}

struct LeaveGroupResponse {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    KafkaError error = KafkaError::kNone;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Member> members;
};
inline void describe(Wire& wire, LeaveGroupResponse::Member& it) {
  wire.string(it.id);
  wire.nullable_string(it.instance);
  wire.error(it.error);
}
inline void describe(Wire& wire, LeaveGroupResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  if (wire.version() >= 3) wire.array(it.members);
}

}  // namespace oncelog::tools::broker
