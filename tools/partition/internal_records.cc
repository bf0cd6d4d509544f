// Decoded records of Kafka's internal topics as JSON.
#include "tools/partition/internal_records.h"

#include "oncelog/internal_topics.h"

#include "storage/base/base64.h"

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

}  // namespace

void add_internal_fields(std::string_view topic, const RecordView& record, Json& out) {
  const auto decoded = decode_internal_record(topic, record);
  if (!decoded) return;
  set_decoded("keyFields", decoded->key, out);
  if (decoded->value) set_decoded("valueFields", *decoded->value, out);
}

}  // namespace oncelog::tools
