// Envelope: a client's request that a broker forwards to the active controller.
#pragma once

#include <string>

#include "tools/broker/protocol/api_range.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

inline constexpr ApiRange kEnvelopeApi{58, 0, 0, 0};

struct EnvelopeRequest {
  std::string request;         ///< the client's header and body, without the length
  std::string principal;       ///< as Kafka's default principal builder serializes it
  std::string client_address;  ///< 4 or 16 bytes
};
inline void describe(Wire& wire, EnvelopeRequest& it) {
  wire.bytes(it.request);
  wire.bytes(it.principal);
  wire.bytes(it.client_address);
  wire.tags();
}

struct EnvelopeResponse {
  std::string response;  ///< header and body, without the length
  KafkaError error = KafkaError::kNone;
};
inline void describe(Wire& wire, EnvelopeResponse& it) {
  wire.bytes(it.response);
  wire.error(it.error);
  wire.tags();
}

}  // namespace oncelog::tools::broker
