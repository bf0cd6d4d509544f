// Values of the group metadata records in __consumer_offsets.
//
// FORMAT  The key is an OffsetLogKey of version 2, and a tombstone deletes the group. The value is
// an int16 version and these fields, encoded as in storage/format/message.h (flexible from v4):
//   protocol type | int32 generation | protocol or null | leader or null
//   | int64 time of the last state change (from v2) | array of members, each with:
//       id | instance id or null (from v3) | client id | client host
//       | int32 rebalance timeout (from v1) | int32 session timeout | subscription | assignment
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

namespace oncelog {

/// Writes version 3, as Kafka does. REQUIRES: no string is longer than 32,767 bytes.
std::string encode_group_value(const GroupMetadata& group);
/// `group` is the name from the record's key. Tagged fields are dropped, because the group's next
/// generation replaces the whole record. Fails with kUnsupportedFormat for an unknown version, and
/// kInvalidRecord for malformed bytes.
Result<GroupMetadata> decode_group_value(std::string group, std::span<const std::byte> bytes);

}  // namespace oncelog
