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
  struct Feature {
    std::string name;
    std::int16_t lowest = 0;
    std::int16_t highest = 0;
  };
  KafkaError error = KafkaError::kNone;
  std::vector<Api> apis;
  std::vector<Feature> supported = {};
  std::int64_t finalized_epoch = -1;
  std::vector<Feature> finalized = {};
};
inline void describe(Wire& wire, ApiVersionsResponse::Api& it) {
  wire.int16(it.key);
  wire.int16(it.lowest);
  wire.int16(it.highest);
  wire.tags();
}
inline void describe(Wire& wire, ApiVersionsResponse::Feature& it) {
  wire.string(it.name);
  wire.int16(it.lowest);
  wire.int16(it.highest);
  wire.tags();
}
inline void describe_finalized(Wire& wire, ApiVersionsResponse::Feature& it) {
  wire.string(it.name);
  wire.int16(it.highest);
  wire.int16(it.lowest);
  wire.tags();
}
inline void describe(Wire& wire, ApiVersionsResponse& it) {
  wire.error(it.error);
  wire.array(it.apis);
  if (wire.version() >= 1) describe_throttle(wire);
  wire.tags(
      {{0, !it.supported.empty(), [&](Wire& w) { w.array(it.supported); }},
       {1, it.finalized_epoch >= 0, [&](Wire& w) { w.int64(it.finalized_epoch); }},
       {2, !it.finalized.empty(), [&](Wire& w) { w.array(it.finalized, describe_finalized); }}});
}

}  // namespace oncelog::tools::broker
