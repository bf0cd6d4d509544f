// The subscriptions and assignments that classic consumers embed in JoinGroup and SyncGroup.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "tools/broker/protocol/messages/by_topic.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr const char* kConsumerProtocolType = "consumer";
inline constexpr std::int16_t kEmbeddedVersionMax = 3;

struct EmbeddedSubscription {
  std::int16_t version = kEmbeddedVersionMax;
  std::vector<std::string> topics = {};
  std::string user_data = {};
  std::vector<ByTopic<std::int32_t>> owned =
      {};  ///< those that a cooperative consumer keeps while it joins
  std::int32_t generation = -1;
  std::optional<std::string> rack = {};
};
inline void describe(Wire& wire, EmbeddedSubscription& it) {
  wire.int16(it.version);
  wire.array(it.topics);
  wire.bytes(it.user_data);
  if (it.version >= 1) wire.array(it.owned);
  if (it.version >= 2) wire.int32(it.generation);
  if (it.version >= 3) wire.nullable_string(it.rack);
}

struct EmbeddedAssignment {
  std::int16_t version = kEmbeddedVersionMax;
  std::vector<ByTopic<std::int32_t>> topics = {};
  std::string user_data = {};
};
inline void describe(Wire& wire, EmbeddedAssignment& it) {
  wire.int16(it.version);
  wire.array(it.topics);
  wire.bytes(it.user_data);
}

/// Nothing if the bytes are malformed. The fields of later versions are ignored.
template <class Message>
std::optional<Message> decode_embedded(std::string bytes) {
  Wire wire(std::as_writable_bytes(std::span(bytes)), {});
  Message message;
  describe(wire, message);
  if (!wire.ok() || message.version < 0) return std::nullopt;
  return message;
}

template <class Message>
std::string encode_embedded(Message message) {
  Wire wire(WireFormat{});
  describe(wire, message);
  const std::vector<std::byte> bytes = std::move(wire).take().bytes;
  return {reinterpret_cast<const char*>(bytes.data()), bytes.size()};
}

}  // namespace oncelog::tools::broker
