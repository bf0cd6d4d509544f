// The offset commit records of __consumer_offsets.
//
// FORMAT  Kafka's OffsetCommitKey and OffsetCommitValue, encoded as in storage/format/message.h:
//   key    int16 version (0 or 1) | group | topic | int32 partition
//   value  int16 version | int64 offset | int32 leader epoch (from v3) | metadata
//          | int64 commit time | int64 expiry time (v1 only) | tagged fields (v4)
// Tag 0 is the topic id. The library's consumer writes version 4, with tags that Kafka ignores:
//   16000  the fingerprint (txn/records/fingerprint.h)
//   16001  int8, the `OffsetKind`: 1 for a provisional initial offset, and 2 for an initial offset.
//          Without it, the offset is a commit.
//   16002  int32: the topic's partition count when the group began, or when a subscription last
//          stored the initial offsets of added partitions. A commit repeats the key's last value.
//          Without it, the count is unknown.
// A tombstone deletes the offset. A key of version 2 holds only the group, and identifies a group
// metadata record (txn/records/group_records.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/text_files.h"
#include "storage/format/message.h"

namespace oncelog {

inline constexpr std::string_view kOffsetsLogTopic = "__consumer_offsets";

struct OffsetLogKey {
  static constexpr std::int16_t kGroupVersion = 2;
  std::int16_t version = 1;  ///< 0 and 1: an offset; 2: a group
  std::string group = {};
  TopicPartition partition = {};  ///< empty in version 2
  bool is_offset() const { return version < kGroupVersion; }
  friend bool operator==(const OffsetLogKey&, const OffsetLogKey&) = default;
};

/// REQUIRES: version 0 to 2, a group of at most 32,767 bytes.
std::string encode_offset_log_key(const OffsetLogKey& key);
/// Fails with kUnsupportedFormat for an unknown version, which readers of the log skip, and
/// kInvalidRecord for malformed bytes.
Result<OffsetLogKey> decode_offset_log_key(std::span<const std::byte> bytes);

enum class OffsetKind : std::int8_t {
  kCommit,       ///< an application or an operator wrote it
  kProvisional,  ///< a consumer has opened here, and has not begun to read
  kStart,        ///< a consumer has begun to read here
};

/// Why a group has an offset.
struct OffsetOrigin {
  OffsetKind kind = OffsetKind::kCommit;
  /// The partitions of the topic from this number on were added after the group began, and no
  /// subscription has read them yet. 0: unknown.
  std::int32_t partition_count = 0;
  friend bool operator==(const OffsetOrigin&, const OffsetOrigin&) = default;
};

struct OffsetLogValue {
  std::int16_t version = 3;  ///< 0, 2: no epoch; 1: no epoch, but an expiry; 4: flexible
  Offset offset = 0;
  LeaderEpoch leader_epoch = kNoLeaderEpoch;  ///< from version 3 on
  std::string metadata = {};
  TimestampMs commit_ms = kNoTimestamp;
  TimestampMs expire_ms = kNoTimestamp;  ///< in version 1
  Uuid topic_id = {};                    ///< in version 4; zeros: none
  std::vector<TaggedField> unknown_fields = {};
  std::string fingerprint = {};  ///< in version 4
  OffsetOrigin origin = {};      ///< in version 4
  friend bool operator==(const OffsetLogValue&, const OffsetLogValue&) = default;
};

/// REQUIRES: version 0 to 4, and below version 4 at most 32,767 bytes of metadata.
std::string encode_offset_log_value(const OffsetLogValue& value);
/// Fails with kUnsupportedFormat for an unknown version, and kInvalidRecord for malformed bytes.
Result<OffsetLogValue> decode_offset_log_value(std::span<const std::byte> bytes);

}  // namespace oncelog
