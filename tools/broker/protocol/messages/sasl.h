// SaslHandshake selects a mechanism, and SaslAuthenticate carries its tokens.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr std::int16_t kSaslHandshakeKey = 17;
inline constexpr std::int16_t kSaslAuthenticateKey = 36;

/// After version 0, tokens are sent as frames without a header, not in SaslAuthenticate.
struct SaslHandshakeRequest {
  std::string mechanism;
};
inline void describe(Wire& wire, SaslHandshakeRequest& it) {
  wire.string(it.mechanism);
}

struct SaslHandshakeResponse {
  KafkaError error = KafkaError::kNone;
  std::vector<std::string> mechanisms = {};  ///< enabled on the listener
};
inline void describe(Wire& wire, SaslHandshakeResponse& it) {
  wire.error(it.error);
  wire.array(it.mechanisms);
}

struct SaslAuthenticateRequest {
  std::string token;
};
inline void describe(Wire& wire, SaslAuthenticateRequest& it) {
  wire.bytes(it.token);
  wire.tags();
}

struct SaslAuthenticateResponse {
  KafkaError error = KafkaError::kNone;
  std::optional<std::string> message = "";  ///< Kafka sends no null
  std::string token = {};
  std::int64_t session_lifetime_ms = 0;  ///< 0: unlimited
};
inline void describe(Wire& wire, SaslAuthenticateResponse& it) {
  wire.error(it.error);
  wire.nullable_string(it.message);
  wire.bytes(it.token);
  if (wire.version() >= 1) wire.int64(it.session_lifetime_ms);
  wire.tags();
}

}  // namespace oncelog::tools::broker
