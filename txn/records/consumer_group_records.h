// Keys and values of the records of KIP-848 groups in __consumer_offsets.
//
// FORMAT  docs/internals/file-formats.md#consumer-groups.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>

#include "oncelog/group_metadata.h"
#include "oncelog/internal_topics.h"
#include "oncelog/result.h"

namespace oncelog {

struct GroupRecordKey {
  GroupRecordType type = GroupRecordType::kGroup;
  std::string group;
  std::string name = {};
};

/// REQUIRES: no string is longer than 32,767 bytes.
std::string encode_group_record_key(const GroupRecordKey& key);
/// Nothing if the key is malformed or of another type.
std::optional<GroupRecordKey> decode_group_record_key(std::span<const std::byte> bytes);
/// Fails with kUnsupportedFormat for an unknown type or version, and kInvalidRecord for malformed
/// bytes.
Result<DecodedField> decode_group_record_value(GroupRecordType type,
                                               std::span<const std::byte> bytes);
/// Fails with kInvalidArgument if Kafka could not read a record.
Status check_group_records(const ConsumerGroupRecords& change);

}  // namespace oncelog
