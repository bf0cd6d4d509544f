// Encodes and decodes offset checkpoints, UUIDs, partition.metadata and the clean-shutdown marker.
#include "index/text_files.h"

#include <algorithm>

#include "index/checkpoint_text.h"
#include "storage/base/base64.h"

namespace oncelog {
namespace {

// Consumes the next line and stores it without its terminator. Returns false at the end of `text`.
bool next_line(std::string_view& text, std::string_view& line) {
  if (text.empty()) return false;
  const std::size_t length = text.find('\n');
  line = text.substr(0, length);
  text.remove_prefix(length == std::string_view::npos ? text.size() : length + 1);
  if (!line.empty() && line.back() == '\r') line.remove_suffix(1);
  return true;
}

// The value in a "name: value" line, or nullopt if the line has another name or form.
std::optional<std::string_view> metadata_value(std::string_view line, std::string_view name) {
  if (!line.starts_with(name)) return std::nullopt;
  line.remove_prefix(name.size());
  if (line.size() < 2 || line[0] != ':' || (line[1] != ' ' && line[1] != '\t')) return std::nullopt;
  const std::size_t begin = line.find_first_not_of(" \t", 1);
  return begin == std::string_view::npos ? std::string_view{} : line.substr(begin);
}

}  // namespace

std::string encode_offset_checkpoint(const OffsetCheckpoint& offsets) {
  std::string out = checkpoint_head(offsets.size());
  for (const auto& [partition, offset] : offsets) {
    out += partition.topic + ' ' + std::to_string(partition.partition) + ' ' +
           std::to_string(offset) + '\n';
  }
  return out;
}

Result<OffsetCheckpoint> decode_offset_checkpoint(std::string_view text) {
  OffsetCheckpoint offsets;
  const auto add = [&offsets](std::span<const std::string_view> fields,
                              std::size_t line) -> Status {
    const auto partition = parse_number<std::int32_t>(fields[1]);
    const auto offset = parse_number<Offset>(fields[2]);
    if (!partition.has_value() || *partition < 0)
      return damaged_line(line, "invalid partition number");
    if (!offset.has_value() || *offset < 0) return damaged_line(line, "invalid offset");
    const bool is_new =
        offsets.emplace(TopicPartition{std::string(fields[0]), *partition}, *offset).second;
    return is_new ? Status{} : damaged_line(line, "partition is listed twice");
  };
  ONCELOG_TRY(read_checkpoint(text, 3, add));
  return offsets;
}

bool Uuid::is_zero() const {
  return std::all_of(bytes.begin(), bytes.end(), [](std::uint8_t byte) { return byte == 0; });
}

std::string to_string(const Uuid& id) {
  return encode_base64(std::as_bytes(std::span(id.bytes)), Base64::kUrl);
}

Result<Uuid> parse_uuid(std::string_view text) {
  constexpr std::size_t kUuidChars = 22;
  if (text.size() != kUuidChars) {
    return make_error(ErrorCode::kInvalidArgument,
                      "invalid UUID: expected 22 characters, found " + std::to_string(text.size()));
  }
  const auto bytes = decode_base64(text, Base64::kUrl);
  if (!bytes) return make_error(ErrorCode::kInvalidArgument, "invalid UUID: not URL-safe base64");
  Uuid id;
  for (std::size_t i = 0; i < id.bytes.size(); ++i)
    id.bytes.at(i) = std::to_integer<std::uint8_t>(bytes->at(i));
  // Otherwise several texts would denote the same id.
  if (to_string(id) != text)
    return make_error(ErrorCode::kInvalidArgument, "invalid UUID: trailing bits are not zero");
  return id;
}

std::string encode_partition_metadata(const Uuid& topic_id) {
  return "version: 0\ntopic_id: " + to_string(topic_id);
}

Result<Uuid> decode_partition_metadata(std::string_view text) {
  std::string_view line;
  const bool has_version = next_line(text, line);
  const auto version_text =
      has_version ? metadata_value(line, "version") : std::optional<std::string_view>{};
  const auto version =
      version_text ? parse_number<std::int32_t>(*version_text) : std::optional<std::int32_t>{};
  if (!version.has_value() || *version < 0) return damaged_line(1, "missing or invalid version");
  const bool has_id = next_line(text, line);
  const auto id_text =
      has_id ? metadata_value(line, "topic_id") : std::optional<std::string_view>{};
  if (!id_text.has_value()) return damaged_line(2, "missing topic_id");
  Result<Uuid> id = parse_uuid(*id_text);
  if (!id.ok()) return damaged_line(2, id.error().message);
  if (id->is_zero()) return damaged_line(2, "topic_id is zero");
  return id;
}

std::string encode_clean_shutdown(std::int64_t broker_epoch) {
  return "{\"version\":0,\"brokerEpoch\":" + std::to_string(broker_epoch) + '}';
}

std::int64_t decode_clean_shutdown(std::string_view text) {
  constexpr std::string_view kKey = "\"brokerEpoch\":";
  std::string compact(text);
  std::erase_if(compact, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  const std::size_t key = compact.find(kKey);
  if (key == std::string::npos || !compact.starts_with('{') || !compact.ends_with('}')) return -1;
  const std::string_view rest = std::string_view(compact).substr(key + kKey.size());
  const auto epoch = parse_number<std::int64_t>(rest.substr(0, rest.find_first_of(",}")));
  return std::max<std::int64_t>(epoch.value_or(-1), -1);
}

}  // namespace oncelog
