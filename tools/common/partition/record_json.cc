// Converts records to JSON and back without loss.
#include "tools/common/partition/record_json.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "storage/base/base64.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using OptionalText = std::optional<std::string_view>;

/// A field of a record in its two forms. An absent member is a null pointer.
struct FieldMembers {
  std::string_view name;
  std::string_view base64_name;
  const Json* shown = nullptr;
  const Json* encoded = nullptr;

  /// Returns false if the member belongs to another field.
  bool take(const Json::Member& member) {
    if (member.first == name) {
      shown = &member.second;
    } else if (member.first == base64_name) {
      encoded = &member.second;
    } else {
      return false;
    }
    return true;
  }
};

/// Returns false if the bytes are shown as text and are not UTF-8.
bool append_bytes_json(std::string& out, const OptionalBytes& bytes, BytesForm form) {
  if (!bytes) {
    out += "null";
    return true;
  }
  if (form == BytesForm::kBase64) return append_quoted(encode_base64(*bytes), out);
  return append_quoted({reinterpret_cast<const char*>(bytes->data()), bytes->size()}, out);
}

Json string_or_null(const OptionalText& bytes) {
  return bytes ? Json(*bytes) : Json();
}

Error invalid_member(std::string_view name, std::string_view problem) {
  return make_error(ErrorCode::kInvalidArgument, text("\"{}\" {}", name, problem));
}

Error contradiction(const FieldMembers& field) {
  return invalid_member(
      field.name, text("differs from \"{}\"; remove the one that is outdated", field.base64_name));
}

/// `out` points into `json`, or into `record.decoded`.
Status bytes_from_json(const Json& json, BytesForm form, std::string_view name, JsonRecord& record,
                       OptionalText& out) {
  if (json.is_null()) {
    out.reset();
  } else if (!json.is_string()) {
    return invalid_member(
        name, text("needs a string or null, not {}", to_exact_text(json).substr(0, 40)));
  } else if (form == BytesForm::kText) {
    out = json.as_string();
  } else {
    auto decoded = decode_base64(json.as_string());
    if (!decoded) return invalid_member(name, "is not valid base64");
    const std::vector<std::byte>& kept = record.decoded.emplace_back(*std::move(decoded));
    out.emplace(reinterpret_cast<const char*>(kept.data()), kept.size());
  }
  return {};
}

/// The base64 form wins. The text is only compared, so that an edit of it is not silently lost.
Status read_key_or_value(const FieldMembers& field, JsonRecord& record, OptionalText& out) {
  out.reset();
  if (field.encoded == nullptr) {
    if (field.shown == nullptr) return {};
    return bytes_from_json(*field.shown, BytesForm::kText, field.name, record, out);
  }
  ONCELOG_TRY(bytes_from_json(*field.encoded, BytesForm::kBase64, field.base64_name, record, out));
  if (field.shown != nullptr && to_text(*field.shown) != to_text(string_or_null(out)))
    return contradiction(field);
  return {};
}

Status headers_from_json(const Json& json, BytesForm form, std::string_view name,
                         JsonRecord& record) {
  const auto is_pair = [](const Json& item) {
    return item.items().size() == 2 && item.items().front().is_string();
  };
  if (!json.is_null() && !(json.is_array() && std::ranges::all_of(json.items(), is_pair)))
    return invalid_member(name, "must be an array of [name, value] pairs");
  for (const Json& pair : json.items()) {
    RecordHeaderInput& header = record.input.headers.emplace_back();
    OptionalText key;
    ONCELOG_TRY(bytes_from_json(pair.items().front(), form, name, record, key));
    ONCELOG_TRY(bytes_from_json(pair.items().back(), form, name, record, header.value));
    header.key = key.value_or("");
  }
  return {};
}

Status read_header_members(const FieldMembers& field, JsonRecord& record) {
  record.input.headers.clear();
  if (field.encoded == nullptr) {
    if (field.shown == nullptr) return {};
    return headers_from_json(*field.shown, BytesForm::kText, field.name, record);
  }
  ONCELOG_TRY(headers_from_json(*field.encoded, BytesForm::kBase64, field.base64_name, record));
  Json as_text = Json::array();
  for (const RecordHeaderInput& header : record.input.headers)
    as_text.push(Json::array({header.key, string_or_null(header.value)}));
  if (field.shown != nullptr && to_text(*field.shown) != to_text(as_text))
    return contradiction(field);
  return {};
}

Status read_timestamp_member(const Json& timestamp, JsonRecord& record) {
  record.has_timestamp = !timestamp.is_null();
  record.input.timestamp_ms = timestamp.as_integer(kNoTimestamp);
  if (timestamp.is_null() || (timestamp.is_integer() && record.input.timestamp_ms >= kNoTimestamp))
    return {};
  return invalid_member("timestamp",
                        text("needs whole milliseconds since 1970, or -1 for none, not {}",
                             to_exact_text(timestamp).substr(0, 40)));
}

}  // namespace

bool append_headers_json(std::string& out, const RecordView& record, BytesForm names,
                         BytesForm values) {
  bool is_utf8 = true;
  out += '[';
  for (const RecordHeaderView& header : record.headers) {
    if (&header != record.headers.data()) out += ',';
    out += '[';
    is_utf8 &= append_bytes_json(out, std::as_bytes(std::span(header.key)), names);
    out += ',';
    is_utf8 &= append_bytes_json(out, header.value, values);
    out += ']';
  }
  out += ']';
  return is_utf8;
}

void append_record_json(std::string& out, const RecordView& record) {
  using enum BytesForm;
  out += R"({"offset":)";
  append_integer(record.offset, out);
  out += R"(,"timestamp":)";
  append_integer(record.timestamp, out);
  out += R"(,"key":)";
  const bool key_is_utf8 = append_bytes_json(out, record.key, kText);
  out += R"(,"value":)";
  const bool value_is_utf8 = append_bytes_json(out, record.value, kText);
  out += R"(,"headers":)";
  const bool headers_are_utf8 = append_headers_json(out, record, kText, kText);
  if (!key_is_utf8) {
    out += R"(,"keyBase64":)";
    append_bytes_json(out, record.key, kBase64);
  }
  if (!value_is_utf8) {
    out += R"(,"valueBase64":)";
    append_bytes_json(out, record.value, kBase64);
  }
  if (!headers_are_utf8) {
    out += R"(,"headersBase64":)";
    append_headers_json(out, record, kBase64, kBase64);
  }
  out += '}';
}

bool is_consume_summary(const Json& json) {
  return json["records"].is_integer() && json["nextOffset"].is_integer() &&
         json["facts"].is_object();
}

Status record_from_json(const Json& json, JsonRecord& record) {
  if (!json.is_object())
    return make_error(ErrorCode::kInvalidArgument, "expected one JSON object per line");
  FieldMembers key{"key", "keyBase64"};
  FieldMembers value{"value", "valueBase64"};
  FieldMembers headers{"headers", "headersBase64"};
  for (const Json::Member& member : json.members()) {
    const std::string_view name = member.first;
    if (name == "offset" || name == "timestamp" || key.take(member) || value.take(member) ||
        headers.take(member))
      continue;
    return invalid_member(member.first,
                          "is not one of key, value, headers and timestamp; to store each line as "
                          "a value, omit --input-format");
  }
  if (value.shown == nullptr && value.encoded == nullptr)
    return invalid_member("value", "is missing; use null for a tombstone");
  record.decoded.clear();
  ONCELOG_TRY(read_timestamp_member(json["timestamp"], record));
  ONCELOG_TRY(read_key_or_value(key, record, record.input.key));
  ONCELOG_TRY(read_key_or_value(value, record, record.input.value));
  return read_header_members(headers, record);
}

}  // namespace oncelog::tools
