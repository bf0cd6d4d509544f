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
  wire.tags();
}

/// From this version of JoinGroup on a new member gets its id first and joins with it: when the
/// answer is lost, no member stays behind that nobody is.
inline constexpr std::int16_t kIdFirstVersion = 4;

struct JoinGroupRequest {
  std::string group;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = -1;    ///< -1: as the session's
  std::string member;                        ///< empty: a new one
  std::optional<std::string> instance = {};  ///< of a static member
  std::string protocol_type;
  std::vector<GroupProtocol> protocols;  ///< the preferred one first
  std::optional<std::string> reason = {};
};
inline void describe(Wire& wire, JoinGroupRequest& it) {
  wire.string(it.group);
  wire.int32(it.session_timeout_ms);
  if (wire.version() >= 1) wire.int32(it.rebalance_timeout_ms);
  wire.string(it.member);
  if (wire.version() >= 5) wire.nullable_string(it.instance);
  wire.string(it.protocol_type);
  wire.array(it.protocols);
  if (wire.version() >= 8) wire.nullable_string(it.reason);
  wire.tags();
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
  std::optional<std::string> protocol_type = {};
  bool skip_assignment = false;  ///< the leader must keep the current assignment (KIP-814)
};
inline void describe(Wire& wire, JoinGroupResponse::Member& it) {
  wire.string(it.id);
  if (wire.version() >= 5) wire.nullable_string(it.instance);
  wire.bytes(it.metadata);
  wire.tags();
}
inline void describe(Wire& wire, JoinGroupResponse& it) {
  if (wire.version() >= 2) describe_throttle(wire);
  wire.error(it.error);
  wire.int32(it.generation);
  if (wire.version() >= 7) wire.nullable_string(it.protocol_type);
  wire.string_or_null(it.protocol, 7);
  wire.string(it.leader);
  if (wire.version() >= 9) wire.boolean(it.skip_assignment);
  wire.string(it.member);
  wire.array(it.members);
  wire.tags();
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
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol = {};
};
inline void describe(Wire& wire, SyncGroupRequest::Assignment& it) {
  wire.string(it.member);
  wire.bytes(it.assignment);
  wire.tags();
}
inline void describe(Wire& wire, SyncGroupRequest& it) {
  wire.string(it.group);
  wire.int32(it.generation);
  wire.string(it.member);
  if (wire.version() >= 3) wire.nullable_string(it.instance);
  if (wire.version() >= 5) {
    wire.nullable_string(it.protocol_type);
    wire.nullable_string(it.protocol);
  }
  wire.array(it.assignments);
  wire.tags();
}

struct SyncGroupResponse {
  KafkaError error = KafkaError::kNone;
  std::string assignment;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol = {};
};
inline void describe(Wire& wire, SyncGroupResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  if (wire.version() >= 5) {
    wire.nullable_string(it.protocol_type);
    wire.nullable_string(it.protocol);
  }
  wire.bytes(it.assignment);
  wire.tags();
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
  wire.tags();
}

struct HeartbeatResponse {
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, HeartbeatResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  wire.tags();
}

struct LeaveGroupRequest {
  struct Member {
    std::string id;  ///< may be empty with an instance
    std::optional<std::string> instance;
    std::optional<std::string> reason = {};
  };
  std::string group;
  std::vector<Member> members;  ///< one before version 3
};
inline void describe(Wire& wire, LeaveGroupRequest::Member& it) {
  wire.string(it.id);
  if (wire.version() >= 3) wire.nullable_string(it.instance);
  if (wire.version() >= 5) wire.nullable_string(it.reason);
  wire.tags();
}
inline void describe(Wire& wire, LeaveGroupRequest& it) {
  wire.string(it.group);
  if (wire.version() >= 3) {
    wire.array(it.members);
  } else {
    describe(wire, sole_element(it.members));
  }
  wire.tags();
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
  wire.tags();
}
inline void describe(Wire& wire, LeaveGroupResponse& it) {
  if (wire.version() >= 1) describe_throttle(wire);
  wire.error(it.error);
  if (wire.version() >= 3) wire.array(it.members);
  wire.tags();
}

/// From version 5, SyncGroup must name the protocol. Kafka checks this before anything else.
inline bool lacks_protocol(const SyncGroupRequest& request, std::int16_t version) {
  constexpr std::int16_t kRequiredFrom = 5;
  return version >= kRequiredFrom && (!request.protocol_type || !request.protocol);
}

}  // namespace oncelog::tools::broker
