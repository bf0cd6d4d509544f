// Consumer group state that a group coordinator persists across restarts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/types.h"

namespace oncelog {

/// The protocol of the group that owns a group id.
enum class GroupType : std::uint8_t {
  kNone,      ///< no group record is stored; the id may still have offsets
  kClassic,   ///< described by GroupMetadata
  kConsumer,  ///< KIP-848; this and the following are written by Kafka's brokers only
  kShare,
  kStreams,
};

struct GroupMember {
  std::string id;
  std::optional<std::string> instance_id = {};  ///< group.instance.id of a static member
  std::string client_id = {};
  std::string client_host = {};
  std::int32_t rebalance_timeout_ms = 0;
  std::int32_t session_timeout_ms = 0;
  std::string subscription = {};  ///< opaque bytes
  std::string assignment = {};    ///< opaque bytes
  friend bool operator==(const GroupMember&, const GroupMember&) = default;
};

/// Strings are limited to 32,767 bytes. The whole group must fit in one record batch.
struct GroupMetadata {
  std::string group;
  std::string protocol_type = {};  ///< "consumer" for consumers; empty: the group only has offsets
  std::int32_t generation = 0;
  std::optional<std::string> protocol = {};  ///< selected assignment protocol
  std::optional<std::string> leader = {};    ///< member id of the group leader
  TimestampMs state_ms = kNoTimestamp;       ///< time of the last state change; -1: unknown
  std::vector<GroupMember> members = {};
  friend bool operator==(const GroupMetadata&, const GroupMetadata&) = default;
};

}  // namespace oncelog
