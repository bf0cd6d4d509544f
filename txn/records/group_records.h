// Values of the records in __consumer_offsets that tell of a group itself.
//
// FORMAT  the key is an OffsetLogKey of version 2; no value: the group is forgotten. After the
// int16 version come, in the encoding of storage/format/message.h, flexible from version 4 on:
//   protocol type | int32 generation | protocol or null | leader or null
//   | int64 time of the last change (from version 2 on) | members, of each:
//       id | instance id or null (from 3 on) | client id | client host
//       | int32 rebalance time-out (from 1 on) | int32 session time-out | subscription | assignment
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "oncelog/group_metadata.h"
#include "oncelog/result.h"

namespace oncelog {

/// In version 3, which Kafka writes today. REQUIRES: strings of at most 32,767 bytes.
std::string encode_group_value(const GroupMetadata& group);
/// The group's name is in the key. Fields that later versions add are passed over: a group's next
/// generation replaces the record. kUnsupportedFormat for an unknown version, kInvalidRecord for
/// broken bytes.
Result<GroupMetadata> decode_group_value(std::string group, std::span<const std::byte> bytes);

}  // namespace oncelog
