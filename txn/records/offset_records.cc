// Records of the offsets log: keys and values.
#include "txn/records/offset_records.h"

#include <algorithm>
#include <optional>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::int16_t kExpiryVersion = 1;
constexpr std::int16_t kEpochVersion = 3;
constexpr std::int16_t kFlexibleVersion = 4;
constexpr std::uint32_t kTopicIdTag = 0;
constexpr std::uint32_t kFingerprintTag = 16000;
constexpr std::uint32_t kOffsetKindTag = 16001;
constexpr std::uint32_t kPartitionCountTag = 16002;

Error unknown_version(std::string_view what, std::int16_t version) {
  return make_error(ErrorCode::kUnsupportedFormat, std::string(what) + " version " +
                                                       std::to_string(version) +
                                                       " in __consumer_offsets is not supported");
}

MessageForm offset_value_form(std::int16_t version) {
  return version >= kFlexibleVersion ? MessageForm::kFlexible : MessageForm::kPlain;
}

Uuid read_topic_id(MessageReader& in, std::vector<TaggedField>& fields) {
  Uuid id;
  const std::optional<std::string> data = in.take(fields, kTopicIdTag, id.bytes.size());
  if (data) {
    std::transform(data->begin(), data->end(), id.bytes.begin(),
                   [](char byte) { return static_cast<std::uint8_t>(byte); });
  }
  return id;
}

}  // namespace

std::string encode_offset_log_key(const OffsetLogKey& key) {
  ONCELOG_ASSERT(key.version >= 0 && key.version <= OffsetLogKey::kGroupVersion);
  MessageWriter out(MessageForm::kPlain);
  out.integer(key.version);
  out.string(key.group);
  if (key.is_offset()) {
    out.string(key.partition.topic);
    out.integer(key.partition.partition);
  }
  return std::move(out).take();
}

Result<OffsetLogKey> decode_offset_log_key(std::span<const std::byte> bytes) {
  OffsetLogKey key;
  MessageReader in(bytes, MessageForm::kPlain);
  key.version = in.integer<std::int16_t>();
  if (key.version < 0 || key.version > OffsetLogKey::kGroupVersion) {
    return unknown_version("key", key.version);
  }
  key.group = in.string();
  if (key.is_offset()) {
    key.partition.topic = in.string();
    key.partition.partition = in.integer<std::int32_t>();
  }
  ONCELOG_TRY(in.finish("__consumer_offsets key"));
  return key;
}

std::string encode_offset_log_value(const OffsetLogValue& value) {
  ONCELOG_ASSERT(value.version >= 0 && value.version <= kFlexibleVersion);
  MessageWriter out(offset_value_form(value.version));
  out.integer(value.version);
  out.integer(value.offset);
  if (value.version >= kEpochVersion) out.integer(value.leader_epoch);
  out.string(value.metadata);
  out.integer(value.commit_ms);
  if (value.version == kExpiryVersion) out.integer(value.expire_ms);
  std::vector<TaggedField> fields = value.unknown_fields;
  if (!value.topic_id.is_zero()) {
    fields.push_back({kTopicIdTag, {value.topic_id.bytes.begin(), value.topic_id.bytes.end()}});
  }
  if (!value.fingerprint.empty()) fields.push_back({kFingerprintTag, value.fingerprint});
  if (const auto kind = static_cast<std::int8_t>(value.origin.kind); kind != 0)
    fields.push_back({kOffsetKindTag, MessageWriter::bytes_of(kind)});
  if (value.origin.partition_count != 0)
    fields.push_back({kPartitionCountTag, MessageWriter::bytes_of(value.origin.partition_count)});
  out.tagged_fields(std::move(fields));
  return std::move(out).take();
}

Result<OffsetLogValue> decode_offset_log_value(std::span<const std::byte> bytes) {
  OffsetLogValue value;
  MessageReader in(bytes, MessageForm::kPlain);
  value.version = in.integer<std::int16_t>();
  if (value.version < 0 || value.version > kFlexibleVersion) {
    return unknown_version("value", value.version);
  }
  in.set_form(offset_value_form(value.version));
  value.offset = in.integer<Offset>();
  if (value.version >= kEpochVersion) value.leader_epoch = in.integer<LeaderEpoch>();
  value.metadata = in.string();
  value.commit_ms = in.integer<TimestampMs>();
  if (value.version == kExpiryVersion) value.expire_ms = in.integer<TimestampMs>();
  std::vector<TaggedField> fields = in.tagged_fields();
  value.topic_id = read_topic_id(in, fields);
  if (const auto found = std::ranges::find(fields, kFingerprintTag, &TaggedField::tag);
      found != fields.end()) {
    value.fingerprint = std::move(found->data);
    fields.erase(found);
  }
  const auto kind = in.integer_of<std::int8_t>(fields, kOffsetKindTag, 0);
  if (kind > 0 && kind <= static_cast<std::int8_t>(OffsetKind::kStart))
    value.origin.kind = static_cast<OffsetKind>(kind);
  value.origin.partition_count = in.integer_of<std::int32_t>(fields, kPartitionCountTag, 0);
  value.unknown_fields = std::move(fields);
  ONCELOG_TRY(in.finish("__consumer_offsets value"));
  return value;
}

}  // namespace oncelog
