// What a writer asked and was answered, recorded where the power stays on.
//
// FORMAT  a line of text of 64 bytes with the seed, then encoded events (event.h), each with a
// checksum. What follows the last whole event is what was on its way when the power went.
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
  std::size_t ignored_bytes = 0;  ///< behind the last whole event
};

std::string ack_header(std::uint64_t seed);
/// kInvalidArgument when the header is missing, cut short or of something else.
Result<AckRecord> parse_ack_record(std::string_view bytes);

}  // namespace oncelog::torture
