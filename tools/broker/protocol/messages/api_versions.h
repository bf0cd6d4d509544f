// ApiVersions: what a client asks first.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct ApiVersionsRequest {
  std::string software_name;
  std::string software_version;
};
inline void describe(Wire& wire, ApiVersionsRequest& it) {
  if (wire.version() >= 3) {
    wire.string(it.software_name);
    wire.string(it.software_version);
  }
  wire.tags();
}

struct ApiVersionsResponse {
  struct Api {
    std::int16_t key = 0;
    std::int16_t lowest = 0;
    std::int16_t highest = 0;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Api> apis;
};
inline void describe(Wire& wire, ApiVersionsResponse::Api& it) {
  wire.int16(it.key);
  wire.int16(it.lowest);
  wire.int16(it.highest);
  wire.tags();
}
inline void describe(Wire& wire, ApiVersionsResponse& it) {
  wire.error(it.error);
  wire.array(it.apis);
  if (wire.version() >= 1) describe_throttle(wire);
  wire.tags();
}

}  // namespace oncelog::tools::broker
