// Consumer group state that a group coordinator persists across restarts.
//
// STABILITY  stable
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
  kConsumer,  ///< KIP-848; described by ConsumerGroupRecords
  kShare,     ///< this and the next are written by Kafka's brokers only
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

/// The records of a KIP-848 consumer group, with Kafka's numbers.
enum class GroupRecordType : std::uint8_t {
  kGroup = 3,         ///< ConsumerGroupMetadata: the group epoch. The group exists while this does
  kTopics = 4,        ///< ConsumerGroupPartitionMetadata, which Kafka wrote before 4.1
  kMember = 5,        ///< ConsumerGroupMemberMetadata
  kTarget = 6,        ///< ConsumerGroupTargetAssignmentMetadata
  kMemberTarget = 7,  ///< ConsumerGroupTargetAssignmentMember
  kMemberAssignment = 8,  ///< ConsumerGroupCurrentMemberAssignment
  kPattern = 16,          ///< ConsumerGroupRegularExpression
};

struct GroupRecord {
  GroupRecordType type = GroupRecordType::kGroup;
  std::string name = {};  ///< the member id or the pattern; empty for the other types
  /// In Kafka's encoding, starting with the version. None: a tombstone.
  std::optional<std::string> value = {};

  friend bool operator==(const GroupRecord&, const GroupRecord&) = default;
};

/// A KIP-848 group, or a change of one. docs/internals/file-formats.md#consumer-groups has the
/// values, and the order of records that Kafka requires.
struct ConsumerGroupRecords {
  std::string group;
  std::vector<GroupRecord> records = {};
  /// The records are the whole group. They replace any classic, consumer or streams group of this
  /// id.
  bool is_complete = false;

  friend bool operator==(const ConsumerGroupRecords&, const ConsumerGroupRecords&) = default;
};

}  // namespace oncelog
