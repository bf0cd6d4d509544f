// Converts records to JSON and back without loss.
#include "tools/common/partition/record_json.h"

#include <algorithm>
#include <array>
#include <span>
#include <string_view>

#include "storage/base/base64.h"
#include "storage/base/message_text.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

using NullableText = std::optional<std::string_view>;
enum class BytesForm : std::uint8_t { kText, kBase64 };

constexpr auto kRecordMembers =
    std::to_array<std::string_view>({"offset", "timestamp", "key", "keyBase64", "value",
                                     "valueBase64", "headers", "headersBase64"});

NullableText chars_of(const OptionalBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string_view(reinterpret_cast<const char*>(bytes->data()), bytes->size());
}

bool is_binary(const NullableText& bytes) {
  for (std::string_view rest = bytes.value_or(""); !rest.empty();) {
    const std::size_t length = utf8_sequence_length(rest);
    if (length == 0) return true;
    rest.remove_prefix(length);
  }
  return false;
}

Json bytes_to_json(const NullableText& bytes, BytesForm form) {
  if (!bytes) return {};
  if (form == BytesForm::kText) return *bytes;
  return encode_base64(std::as_bytes(std::span(*bytes)));
}

Json headers_to_json(const RecordView& record, BytesForm form) {
  Json::Array pairs;
  for (const RecordHeaderView& header : record.headers)
    pairs.push_back(Json::array(
        {bytes_to_json(header.key, form), bytes_to_json(chars_of(header.value), form)}));
  return pairs;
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
  return std::optional<std::string>(chars_of(std::span(*decoded)));
}

/// The base64 form wins. The text is only compared, so that an edit of it is not silently lost.
Result<std::optional<std::string>> read_key_or_value(const Json& json, const std::string& name) {
  const Json* const encoded = json.find(name + "Base64");
  if (encoded == nullptr) return bytes_from_json(json[name], BytesForm::kText, name);
  ONCELOG_TRY_ASSIGN(auto bytes, bytes_from_json(*encoded, BytesForm::kBase64, name + "Base64"));
  const Json* const shown = json.find(name);
  if (shown != nullptr && to_text(*shown) != to_text(bytes_to_json(bytes, BytesForm::kText)))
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
    as_text.push(Json::array({header.first, bytes_to_json(header.second, BytesForm::kText)}));
  const Json* const shown = json.find("headers");
  if (shown != nullptr && to_text(*shown) != to_text(as_text)) return contradiction("headers");
  return headers;
}

}  // namespace

Json record_to_json(const RecordView& record) {
  const NullableText key = chars_of(record.key);
  const NullableText value = chars_of(record.value);
  Json json = Json::object({{"offset", record.offset}, {"timestamp", record.timestamp}});
  json.set("key", bytes_to_json(key, BytesForm::kText));
  json.set("value", bytes_to_json(value, BytesForm::kText));
  json.set("headers", headers_to_json(record, BytesForm::kText));
  if (is_binary(key)) json.set("keyBase64", bytes_to_json(key, BytesForm::kBase64));
  if (is_binary(value)) json.set("valueBase64", bytes_to_json(value, BytesForm::kBase64));
  const auto is_binary_header = [](const RecordHeaderView& header) {
    return is_binary(header.key) || is_binary(chars_of(header.value));
  };
  if (std::ranges::any_of(record.headers, is_binary_header))
    json.set("headersBase64", headers_to_json(record, BytesForm::kBase64));
  return json;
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
