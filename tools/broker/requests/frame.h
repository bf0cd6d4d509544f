// The length prefix of requests and responses, and the request header.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// The size of the length prefix. The length excludes the prefix.
inline constexpr std::size_t kLengthBytes = 4;
/// Its responses have no tags in the header, in any version.
inline constexpr std::int16_t kApiVersionsKey = 18;

struct RequestHeader {
  std::int16_t api = 0;
  std::int16_t version = 0;
  std::int32_t correlation = 0;  ///< repeated in the response
  std::optional<std::string> client_id;
};
void describe(Wire& wire, RequestHeader& it);

/// Starts a response: a placeholder for its length, and its header without the tags.
Wire begin_response(WireFormat format, std::int32_t correlation);
/// Sets the length of a request or a response.
Encoded end_frame(Encoded frame);

}  // namespace oncelog::tools::broker
