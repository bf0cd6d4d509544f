// A decoder that is driven by the layouts in metadata_layouts.h.
#include "tools/common/metadata/metadata_record.h"

#include <bit>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tools/common/byte_reader.h"
#include "tools/common/metadata/metadata_layouts.h"
#include "tools/common/metadata/topic_id.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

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

template <class ReadElement>
Json read_array(ByteReader& in, const ReadElement& read_element) {
  const std::uint32_t length = read_varint(in);
  if (length == 0) return {};
  Json items = Json::array();
  for (std::uint32_t i = 1; i < length && in.ok(); ++i)
    items.push(read_element(in));
  return items;
}

Json read_secret(ByteReader& in, std::vector<std::string>& secrets) {
  const Json secret = read_string(in);
  secrets.emplace_back(secret.as_string());
  return secret.is_null() ? Json() : Json("[hidden]");
}

Json read_fields(ByteReader& in, const std::vector<FieldLayout>& layout, MetadataRecord& record);

Json read_field(ByteReader& in, const FieldLayout& field, MetadataRecord& record) {
  switch (field.kind) {
    case FieldKind::kBool:
      return in.big_endian<std::uint8_t>() != 0;
    case FieldKind::kInt8:
      return in.big_endian<std::int8_t>();
    case FieldKind::kInt16:
      return in.big_endian<std::int16_t>();
    case FieldKind::kUint16:
      return in.big_endian<std::uint16_t>();
    case FieldKind::kInt32:
      return read_int32(in);
    case FieldKind::kInt64:
      return in.big_endian<std::int64_t>();
    case FieldKind::kFloat64:
      return std::bit_cast<double>(in.big_endian<std::uint64_t>());
    case FieldKind::kString:
      return read_string(in);
    case FieldKind::kSecret:
      return read_secret(in, record.secrets);
    case FieldKind::kUuid:
      return read_uuid(in);
    case FieldKind::kInt32s:
      return read_array(in, read_int32);
    case FieldKind::kStrings:
      return read_array(in, read_string);
    case FieldKind::kUuids:
      return read_array(in, read_uuid);
    case FieldKind::kStructs:
      return read_array(in, [&](ByteReader& r) { return read_fields(r, field.members, record); });
  }
  return {};
}

Json read_fields(ByteReader& in, const std::vector<FieldLayout>& layout, MetadataRecord& record) {
  Json fields = Json::object();
  for (const FieldLayout& field : layout) {
    if (!field.tag && record.version >= field.version_min)
      fields.set(field.name, read_field(in, field, record));
  }
  for (std::uint32_t left = read_varint(in); left > 0 && in.ok(); --left) {
    const std::uint32_t tag = read_varint(in);
    ByteReader tagged(in.bytes(read_varint(in)));
    for (const FieldLayout& field : layout) {
      if (field.tag != tag) continue;
      fields.set(field.name, read_field(tagged, field, record));
      if (!tagged.is_complete()) in.fail();
    }
  }
  return fields;
}

}  // namespace

Result<MetadataRecord> decode_metadata_record(std::span<const std::byte> value) {
  ByteReader in(value);
  MetadataRecord record;
  const std::uint32_t frame = read_varint(in);
  record.type = static_cast<MetadataType>(read_varint(in));
  record.version = read_varint(in);
  if (!in.ok()) return make_error(ErrorCode::kInvalidRecord, "malformed metadata record header");
  if (frame != 1) {
    return make_error(ErrorCode::kUnsupportedFormat,
                      text("unsupported metadata frame version {}", frame));
  }
  const RecordLayout* const layout = find_record_layout(record.type);
  record.name = layout != nullptr ? layout->name : "UNKNOWN";
  if (layout == nullptr) return record;
  if (record.version > layout->version_max) {
    if (!layout->describes_logs) return record;
    return make_error(ErrorCode::kUnsupportedFormat,
                      text("unsupported version {} of {}", record.version, record.name));
  }
  record.fields = read_fields(in, layout->fields, record);
  if (!in.is_complete()) {
    return make_error(ErrorCode::kInvalidRecord,
                      text("malformed {} of {} bytes", record.name, value.size()));
  }
  return record;
}

}  // namespace oncelog::tools
