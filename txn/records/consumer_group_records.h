// Keys and values of the records of KIP-848 groups in __consumer_offsets.
//
// FORMAT  A key is the int16 type, the group id and any name, as strings with int16 lengths. A
// value is the int16 version 0 and these fields, in Kafka's flexible encoding:
//
//   Type  Name       Fields                              Tag 0
//   3                group epoch                         metadata hash
//   4                topics; only Kafka before 4.1
//                    writes it
//   5     member id  instance id, rack, client id,       the byte 0, or 1 and a classic member's
//                    host, topic names, pattern,         session timeout and protocols. Kafka needs
//                    rebalance timeout, assignor         this tag for every member
//   6                epoch of the target assignment      its time. oncelog also sets it when the
//                                                        last member leaves
//   7     member id  target partitions, by topic id
//   8     member id  epoch, previous epoch, state,       of each topic: the epoch in which each
//                    assigned partitions, partitions to  partition was assigned
//                    revoke
//   16    pattern    matching topics, metadata offset,
//                    time
//
// Kafka cannot load the partition unless a member's tombstones have the order 8, 7, 5, and each
// release of a partition precedes its next assignment. oncelog writes a batch as tombstones of
// members, then 5, 16, 3, 7, 6 and 8.
//
// The metadata hash is the XXH3-64 of the subscribed topics' hashes, in name order and
// little-endian. A topic's hash covers a zero byte, both halves of its id, its name, its partition
// count, and each partition's number and sorted racks. A string is UTF-16LE followed by its int32
// length; a rack also starts with that length.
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
