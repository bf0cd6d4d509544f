// Decoded records of Kafka's internal topics as JSON.
#include "tools/common/partition/internal_records.h"

#include <array>

#include "oncelog/internal_topics.h"

#include "storage/base/base64.h"
#include "tools/common/metadata/metadata_record.h"

namespace oncelog::tools {
namespace {

Json field_json(const DecodedField& field) {
  Json out;
  switch (field.type) {
    case DecodedField::Type::kNull:
      break;
    case DecodedField::Type::kInteger:
      return field.integer;
    case DecodedField::Type::kString:
      return field.data;
    case DecodedField::Type::kBytes:
      return encode_base64(std::as_bytes(std::span(field.data)));
    case DecodedField::Type::kArray:
      out = Json::array();
      for (const DecodedField& child : field.children)
        out.push(field_json(child));
      break;
    case DecodedField::Type::kStruct:
      out = Json::object();
      for (const DecodedField& child : field.children)
        out.set(child.name, field_json(child));
      break;
  }
  return out;
}

void set_decoded(std::string_view name, const Result<DecodedField>& field, Json& out) {
  out.set(name, field.ok() ? field_json(*field) : Json());
  if (!field.ok()) out.set("undecoded", field.error().message);
}

/// By the first two bytes of a __consumer_offsets key. Kafka does not use the empty ones.
constexpr auto kGroupRecordTypes = std::to_array<std::string_view>({
    "LegacyOffsetCommit",
    "OffsetCommit",
    "GroupMetadata",
    "ConsumerGroupMetadata",
    "ConsumerGroupPartitionMetadata",
    "ConsumerGroupMemberMetadata",
    "ConsumerGroupTargetAssignmentMetadata",
    "ConsumerGroupTargetAssignmentMember",
    "ConsumerGroupCurrentMemberAssignment",
    "",
    "ShareGroupMemberMetadata",
    "ShareGroupMetadata",
    "ShareGroupTargetAssignmentMetadata",
    "ShareGroupTargetAssignmentMember",
    "ShareGroupCurrentMemberAssignment",
    "ShareGroupStatePartitionMetadata",
    "ConsumerGroupRegularExpression",
    "StreamsGroupMetadata",
    "",
    "StreamsGroupMemberMetadata",
    "StreamsGroupTargetAssignmentMetadata",
    "StreamsGroupTargetAssignmentMember",
    "StreamsGroupCurrentMemberAssignment",
    "StreamsGroupTopology",
});

/// Every key continues with the group id, whatever its type.
void add_group_record_type(std::span<const std::byte> key, Json& out) {
  if (key.size() < 4) return;
  const auto uint16_at = [&](std::size_t at) {
    return std::to_integer<std::size_t>(key[at]) << 8U | std::to_integer<std::size_t>(key[at + 1]);
  };
  const std::size_t type = uint16_at(0);
  if (type >= kGroupRecordTypes.size() || kGroupRecordTypes.at(type).empty()) return;
  out.set("recordType", kGroupRecordTypes.at(type));
  if (!out["keyFields"].is_null() || type <= 2 || uint16_at(2) > key.size() - 4) return;
  const std::string_view group(reinterpret_cast<const char*>(key.data()) + 4, uint16_at(2));
  out.set("keyFields", Json::object({{"version", type}, {"group", group}}));
  out.set("undecoded", "only the record type and group are decoded");
}

void add_metadata_fields(std::span<const std::byte> value, Json& out) {
  const auto decoded = decode_metadata_record(value);
  if (!decoded.ok()) return out.set("undecoded", decoded.error().message);
  out.set("recordType", decoded->name);
  out.set("recordVersion", decoded->version);
  out.set("valueFields", decoded->fields);
}

}  // namespace

void add_internal_fields(std::string_view topic, const RecordView& record, Json& out) {
  if (topic == kMetadataTopic && record.value) return add_metadata_fields(*record.value, out);
  const auto decoded = decode_internal_record(topic, record);
  if (!decoded) return;
  set_decoded("keyFields", decoded->key, out);
  if (decoded->value) set_decoded("valueFields", *decoded->value, out);
  if (topic == "__consumer_offsets" && record.key) add_group_record_type(*record.key, out);
}

}  // namespace oncelog::tools
