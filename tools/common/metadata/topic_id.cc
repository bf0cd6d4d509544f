// Conversion of topic ids to and from text.
#include "tools/common/metadata/topic_id.h"

#include <cstring>
#include <span>

#include "storage/base/base64.h"

namespace oncelog::tools {

std::string format_topic_id(const TopicId& id) {
  return encode_base64(std::as_bytes(std::span(id)), Base64::kUrl);
}

std::optional<TopicId> parse_topic_id(std::string_view encoded) {
  TopicId id{};
  const auto bytes = decode_base64(encoded, Base64::kUrl);
  if (!bytes || bytes->size() != id.size()) return std::nullopt;
  std::memcpy(id.data(), bytes->data(), id.size());
  return id;
}

}  // namespace oncelog::tools
