// Topic ids, as 16 bytes and in Kafka's text form.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace oncelog::tools {

using TopicId = std::array<std::uint8_t, 16>;
inline constexpr TopicId kNoTopicId{};

struct DeletedTopic {
  std::string name;
  TopicId id = {};
  friend bool operator==(const DeletedTopic&, const DeletedTopic&) = default;
};

/// 22 characters of URL-safe base64.
std::string format_topic_id(const TopicId& id);
std::optional<TopicId> parse_topic_id(std::string_view encoded);

}  // namespace oncelog::tools
