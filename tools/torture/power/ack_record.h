// The file of a writer's requests and responses.
//
// FORMAT  a text line of 64 bytes with the seed, then encoded events (event.h), each with a
// checksum. A power loss can leave an incomplete event at the end.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/result.h"

#include "tools/torture/check/event.h"

namespace oncelog::torture {

inline constexpr std::size_t kAckHeaderBytes = 64;

struct AckRecord {
  std::uint64_t seed = 0;
  std::vector<Event> events;
  std::size_t ignored_bytes = 0;  ///< after the last whole event
};

std::string ack_header(std::uint64_t seed);
/// Fails with kInvalidArgument if the header is missing, truncated or invalid.
Result<AckRecord> parse_ack_record(std::string_view bytes);

}  // namespace oncelog::torture
