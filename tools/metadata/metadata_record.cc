// The field layouts of metadata records, and a decoder driven by them.
#include "tools/metadata/metadata_record.h"

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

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

/// After a read past the end, `ok` stays false and the values read are meaningless.
class FieldReader {
 public:
  explicit FieldReader(std::span<const std::byte> bytes) : rest_(bytes) {}
  bool ok() const { return ok_; }
  bool is_complete() const { return ok_ && rest_.empty(); }

  std::span<const std::byte> take(std::size_t size) {
    ok_ = ok_ && size <= rest_.size();
    if (!ok_) return {};
    const std::span<const std::byte> taken = rest_.first(size);
    rest_ = rest_.subspan(size);
    return taken;
  }

  std::uint32_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 35; shift += 7) {
      const std::uint64_t byte = integer(1);
      value |= (byte & 0x7fU) << shift;
      if (byte < 0x80 && value <= UINT32_MAX) return static_cast<std::uint32_t>(value);
    }
    ok_ = false;
    return 0;
  }

  Json field(FieldKind kind) {
    switch (kind) {
      case FieldKind::kInt8:
        return static_cast<std::int8_t>(integer(1));
      case FieldKind::kInt32:
        return static_cast<std::int32_t>(integer(4));
      case FieldKind::kInt64:
        return static_cast<std::int64_t>(integer(8));
      case FieldKind::kString:
        return string();
      case FieldKind::kUuid:
        return uuid();
      case FieldKind::kInt32s:
        return array(FieldKind::kInt32);
      case FieldKind::kUuids:
        return array(FieldKind::kUuid);
    }
    return {};
  }

 private:
  std::uint64_t integer(std::size_t size) {
    std::uint64_t value = 0;
    for (const std::byte byte : take(size))
      value = value << 8U | std::to_integer<std::uint64_t>(byte);
    return value;
  }

  Json string() {
    const std::uint32_t length = varint();
    if (length == 0) return {};
    const std::span<const std::byte> bytes = take(length - 1);
    if (bytes.empty()) return "";
    return std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  }

  Json uuid() {
    TopicId id{};
    for (std::uint8_t& byte : id)
      byte = static_cast<std::uint8_t>(integer(1));
    return format_topic_id(id);
  }

  Json array(FieldKind element) {
    const std::uint32_t length = varint();
    if (length == 0) return {};
    Json items = Json::array();
    for (std::uint32_t i = 1; i < length && ok_; ++i)
      items.push(field(element));
    return items;
  }

  std::span<const std::byte> rest_;
  bool ok_ = true;
};

std::optional<Json> read_fields(FieldReader& in, const RecordLayout& layout,
                                std::uint32_t version) {
  Json fields = Json::object();
  for (const FieldLayout& field : layout.fields) {
    if (!field.tag && version >= field.version_min) fields.set(field.name, in.field(field.kind));
  }
  for (std::uint32_t left = in.varint(); left > 0 && in.ok(); --left) {
    const std::uint32_t tag = in.varint();
    FieldReader tagged(in.take(in.varint()));
    for (const FieldLayout& field : layout.fields) {
      if (field.tag != tag) continue;
      fields.set(field.name, tagged.field(field.kind));
      if (!tagged.is_complete()) return std::nullopt;
    }
  }
  if (!in.is_complete()) return std::nullopt;
  return fields;
}

}  // namespace

Result<MetadataRecord> decode_metadata_record(std::span<const std::byte> value) {
  FieldReader in(value);
  MetadataRecord record;
  const std::uint32_t frame = in.varint();
  const std::uint32_t type = in.varint();
  record.version = in.varint();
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
