// The field layouts of metadata records, and a decoder driven by them.
#include "tools/metadata/metadata_record.h"

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/common/byte_reader.h"
#include "tools/common/text.h"
#include "tools/metadata/topic_id.h"

namespace oncelog::tools {
namespace {

/// Indexed by record type.
constexpr auto kMetadataNames = std::to_array<std::string_view>({
    "REGISTER_BROKER_RECORD",
    "UNREGISTER_BROKER_RECORD",
    "TOPIC_RECORD",
    "PARTITION_RECORD",
    "CONFIG_RECORD",
    "PARTITION_CHANGE_RECORD",
    "UNKNOWN",
    "FENCE_BROKER_RECORD",
    "UNFENCE_BROKER_RECORD",
    "REMOVE_TOPIC_RECORD",
    "DELEGATION_TOKEN_RECORD",
    "USER_SCRAM_CREDENTIAL_RECORD",
    "FEATURE_LEVEL_RECORD",
    "UNKNOWN",
    "CLIENT_QUOTA_RECORD",
    "PRODUCER_IDS_RECORD",
    "UNKNOWN",
    "BROKER_REGISTRATION_CHANGE_RECORD",
    "ACCESS_CONTROL_ENTRY_RECORD",
    "REMOVE_ACCESS_CONTROL_ENTRY_RECORD",
    "NO_OP_RECORD",
    "ZK_MIGRATION_STATE_RECORD",
    "REMOVE_USER_SCRAM_CREDENTIAL_RECORD",
    "BEGIN_TRANSACTION_RECORD",
    "END_TRANSACTION_RECORD",
    "ABORT_TRANSACTION_RECORD",
    "REMOVE_DELEGATION_TOKEN_RECORD",
    "REGISTER_CONTROLLER_RECORD",
    "CLEAR_ELR_RECORD",
    "UNREGISTER_CONTROLLER_RECORD",
});

enum class FieldKind : std::uint8_t { kInt8, kInt32, kInt64, kString, kUuid, kInt32s, kUuids };

struct FieldLayout {
  std::string_view name;
  FieldKind kind = FieldKind::kInt32;
  std::optional<std::uint32_t> tag = {};
  std::uint32_t version_min = 0;
};

struct RecordLayout {
  std::uint32_t version_max = 0;
  std::vector<FieldLayout> fields = {};
};

std::optional<RecordLayout> layout_of(MetadataType type) {
  using enum FieldKind;
  switch (type) {
    case MetadataType::kTopic:
      return RecordLayout{0, {{"name", kString}, {"topicId", kUuid}}};
    case MetadataType::kPartition:
      return RecordLayout{2,
                          {{"partitionId", kInt32},
                           {"topicId", kUuid},
                           {"replicas", kInt32s},
                           {"isr", kInt32s},
                           {"removingReplicas", kInt32s},
                           {"addingReplicas", kInt32s},
                           {"leader", kInt32},
                           {"leaderEpoch", kInt32},
                           {"partitionEpoch", kInt32},
                           {"directories", kUuids, std::nullopt, 1},
                           {"leaderRecoveryState", kInt8, 0},
                           {"eligibleLeaderReplicas", kInt32s, 1},
                           {"lastKnownElr", kInt32s, 2}}};
    case MetadataType::kConfig:
      return RecordLayout{0,
                          {{"resourceType", kInt8},
                           {"resourceName", kString},
                           {"name", kString},
                           {"value", kString}}};
    case MetadataType::kPartitionChange:
      return RecordLayout{2,
                          {{"partitionId", kInt32},
                           {"topicId", kUuid},
                           {"isr", kInt32s, 0},
                           {"leader", kInt32, 1},
                           {"replicas", kInt32s, 2},
                           {"removingReplicas", kInt32s, 3},
                           {"addingReplicas", kInt32s, 4},
                           {"leaderRecoveryState", kInt8, 5},
                           {"eligibleLeaderReplicas", kInt32s, 6},
                           {"lastKnownElr", kInt32s, 7},
                           {"directories", kUuids, 8}}};
    case MetadataType::kRemoveTopic:
      return RecordLayout{0, {{"topicId", kUuid}}};
    case MetadataType::kProducerIds:
      return RecordLayout{
          0, {{"brokerId", kInt32}, {"brokerEpoch", kInt64}, {"nextProducerId", kInt64}}};
    case MetadataType::kBeginTransaction:
      return RecordLayout{0, {{"name", kString, 0}}};
    case MetadataType::kEndTransaction:
      return RecordLayout{};
    case MetadataType::kAbortTransaction:
      return RecordLayout{0, {{"reason", kString, 0}}};
  }
  return std::nullopt;
}

/// Unlike ByteCursor::unsigned_varint, rejects a value that exceeds 32 bits.
std::uint32_t read_varint(ByteReader& in) {
  std::uint64_t value = 0;
  for (unsigned shift = 0; shift < 35; shift += 7) {
    const std::uint64_t byte = in.big_endian<std::uint8_t>();
    value |= (byte & 0x7fU) << shift;
    if (byte < 0x80 && value <= UINT32_MAX) return static_cast<std::uint32_t>(value);
  }
  in.fail();
  return 0;
}

Json read_string(ByteReader& in) {
  const std::uint32_t length = read_varint(in);
  if (length == 0) return {};
  const std::span<const std::byte> bytes = in.bytes(length - 1);
  if (bytes.empty()) return "";
  return std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size());
}

Json read_int32(ByteReader& in) {
  return in.big_endian<std::int32_t>();
}

Json read_uuid(ByteReader& in) {
  TopicId id{};
  for (std::uint8_t& byte : id)
    byte = in.big_endian<std::uint8_t>();
  return format_topic_id(id);
}

Json read_array(ByteReader& in, Json (*read_element)(ByteReader&)) {
  const std::uint32_t length = read_varint(in);
  if (length == 0) return {};
  Json items = Json::array();
  for (std::uint32_t i = 1; i < length && in.ok(); ++i)
    items.push(read_element(in));
  return items;
}

Json read_field(ByteReader& in, FieldKind kind) {
  switch (kind) {
    case FieldKind::kInt8:
      return in.big_endian<std::int8_t>();
    case FieldKind::kInt32:
      return read_int32(in);
    case FieldKind::kInt64:
      return in.big_endian<std::int64_t>();
    case FieldKind::kString:
      return read_string(in);
    case FieldKind::kUuid:
      return read_uuid(in);
    case FieldKind::kInt32s:
      return read_array(in, read_int32);
    case FieldKind::kUuids:
      return read_array(in, read_uuid);
  }
  return {};
}

std::optional<Json> read_fields(ByteReader& in, const RecordLayout& layout, std::uint32_t version) {
  Json fields = Json::object();
  for (const FieldLayout& field : layout.fields) {
    if (!field.tag && version >= field.version_min)
      fields.set(field.name, read_field(in, field.kind));
  }
  for (std::uint32_t left = read_varint(in); left > 0 && in.ok(); --left) {
    const std::uint32_t tag = read_varint(in);
    ByteReader tagged(in.bytes(read_varint(in)));
    for (const FieldLayout& field : layout.fields) {
      if (field.tag != tag) continue;
      fields.set(field.name, read_field(tagged, field.kind));
      if (!tagged.is_complete()) return std::nullopt;
    }
  }
  if (!in.is_complete()) return std::nullopt;
  return fields;
}

}  // namespace

Result<MetadataRecord> decode_metadata_record(std::span<const std::byte> value) {
  ByteReader in(value);
  MetadataRecord record;
  const std::uint32_t frame = read_varint(in);
  const std::uint32_t type = read_varint(in);
  record.version = read_varint(in);
  if (!in.ok()) return make_error(ErrorCode::kInvalidRecord, "malformed metadata record header");
  if (frame != 1) {
    return make_error(ErrorCode::kUnsupportedFormat,
                      text("unsupported metadata frame version {}", frame));
  }
  record.type = static_cast<MetadataType>(type);
  record.name = type < kMetadataNames.size() ? kMetadataNames.at(type) : "UNKNOWN";
  const std::optional<RecordLayout> layout = layout_of(record.type);
  if (!layout) return record;
  if (record.version > layout->version_max) {
    return make_error(ErrorCode::kUnsupportedFormat,
                      text("unsupported version {} of {}", record.version, record.name));
  }
  std::optional<Json> fields = read_fields(in, *layout, record.version);
  if (!fields) {
    return make_error(ErrorCode::kInvalidRecord,
                      text("malformed {} of {} bytes", record.name, value.size()));
  }
  record.fields = std::move(*fields);
  return record;
}

}  // namespace oncelog::tools
