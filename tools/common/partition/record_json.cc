// Converts records to JSON and back without loss.
#include "tools/common/partition/record_json.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include "storage/base/base64.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr auto kRecordMembers =
    std::to_array<std::string_view>({"offset", "timestamp", "key", "keyBase64", "value",
                                     "valueBase64", "headers", "headersBase64"});

/// Returns false if the bytes are shown as text and are not UTF-8.
bool append_bytes_json(std::string& out, const OptionalBytes& bytes, BytesForm form) {
  if (!bytes) {
    out += "null";
    return true;
  }
  if (form == BytesForm::kBase64) return append_quoted(encode_base64(*bytes), out);
  return append_quoted({reinterpret_cast<const char*>(bytes->data()), bytes->size()}, out);
}

Json string_or_null(const std::optional<std::string>& bytes) {
  return bytes ? Json(*bytes) : Json();
}

Error invalid_member(std::string_view name, std::string_view problem) {
  return make_error(ErrorCode::kInvalidArgument, text("\"{}\" {}", name, problem));
}

Error contradiction(const std::string& name) {
  return invalid_member(name,
                        text("differs from \"{}Base64\"; remove the one that is outdated", name));
}

Result<std::optional<std::string>> bytes_from_json(const Json& json, BytesForm form,
                                                   std::string_view name) {
  if (json.is_null()) return std::optional<std::string>();
  if (!json.is_string()) {
    return invalid_member(
        name, text("needs a string or null, not {}", to_exact_text(json).substr(0, 40)));
  }
  if (form == BytesForm::kText) return std::optional<std::string>(json.as_string());
  const auto decoded = decode_base64(json.as_string());
  if (!decoded) return invalid_member(name, "is not valid base64");
  return std::make_optional<std::string>(reinterpret_cast<const char*>(decoded->data()),
                                         decoded->size());
}

/// The base64 form wins. The text is only compared, so that an edit of it is not silently lost.
Result<std::optional<std::string>> read_key_or_value(const Json& json, const std::string& name) {
  const Json* const encoded = json.find(name + "Base64");
  if (encoded == nullptr) return bytes_from_json(json[name], BytesForm::kText, name);
  ONCELOG_TRY_ASSIGN(auto bytes, bytes_from_json(*encoded, BytesForm::kBase64, name + "Base64"));
  const Json* const shown = json.find(name);
  if (shown != nullptr && to_text(*shown) != to_text(string_or_null(bytes)))
    return contradiction(name);
  return bytes;
}

Result<std::vector<ParsedRecord::Header>> headers_from_json(const Json& json, BytesForm form,
                                                            std::string_view name) {
  const auto is_pair = [](const Json& item) {
    return item.items().size() == 2 && item.items().front().is_string();
  };
  if (!json.is_null() && !(json.is_array() && std::ranges::all_of(json.items(), is_pair)))
    return invalid_member(name, "must be an array of [name, value] pairs");
  std::vector<ParsedRecord::Header> headers;
  for (const Json& pair : json.items()) {
    ONCELOG_TRY_ASSIGN(auto key, bytes_from_json(pair.items().front(), form, name));
    ONCELOG_TRY_ASSIGN(auto value, bytes_from_json(pair.items().back(), form, name));
    headers.emplace_back(std::move(key).value_or(""), std::move(value));
  }
  return headers;
}

Result<std::vector<ParsedRecord::Header>> read_header_members(const Json& json) {
  const Json* const encoded = json.find("headersBase64");
  if (encoded == nullptr) return headers_from_json(json["headers"], BytesForm::kText, "headers");
  ONCELOG_TRY_ASSIGN(auto headers,
                     headers_from_json(*encoded, BytesForm::kBase64, "headersBase64"));
  Json as_text = Json::array();
  for (const ParsedRecord::Header& header : headers)
    as_text.push(Json::array({header.first, string_or_null(header.second)}));
  const Json* const shown = json.find("headers");
  if (shown != nullptr && to_text(*shown) != to_text(as_text)) return contradiction("headers");
  return headers;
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

Result<ParsedRecord> record_from_json(const Json& json) {
  if (!json.is_object())
    return make_error(ErrorCode::kInvalidArgument, "expected one JSON object per line");
  for (const Json::Member& member : json.members()) {
    if (std::ranges::count(kRecordMembers, member.first) > 0) continue;
    return invalid_member(member.first,
                          "is not one of key, value, headers and timestamp; to store each line as "
                          "a value, omit --input-format");
  }
  if (json.find("value") == nullptr && json.find("valueBase64") == nullptr)
    return invalid_member("value", "is missing; use null for a tombstone");
  ParsedRecord record;
  if (const Json& timestamp = json["timestamp"]; !timestamp.is_null()) {
    if (!timestamp.is_integer() || timestamp.as_integer() < kNoTimestamp) {
      return invalid_member("timestamp",
                            text("needs whole milliseconds since 1970, or -1 for none, not {}",
                                 to_exact_text(timestamp).substr(0, 40)));
    }
    record.timestamp_ms = timestamp.as_integer();
  }
  ONCELOG_TRY_ASSIGN(record.key, read_key_or_value(json, "key"));
  ONCELOG_TRY_ASSIGN(record.value, read_key_or_value(json, "value"));
  ONCELOG_TRY_ASSIGN(record.headers, read_header_members(json));
  return record;
}

}  // namespace oncelog::tools
