// Spans of time, for people.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/base/time_text.h"  // utc_text

namespace oncelog::tools {

/// The two largest units: "3 d 4 h", "12 min 5 s", "40 ms". Negative ones with a minus.
std::string span_text(std::int64_t duration_ms);

/// Parses milliseconds since 1970, or an RFC 3339 time such as "2024-05-01T12:00:00.250+02:00". The
/// zone defaults to UTC; the seconds or the whole time of day may be omitted.
std::optional<TimestampMs> parse_time(std::string_view input);

}  // namespace oncelog::tools
