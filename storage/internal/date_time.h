// Parses dates and times.
#pragma once

#include <optional>
#include <string>

#include "oncelog/types.h"

namespace oncelog {

/// Parses an RFC 3339 time such as "2024-05-01T12:00:00.250+02:00", and the variants that `date`
/// prints: a space for the T, a decimal comma, and "+0200". The zone defaults to UTC. The seconds
/// or the whole time of day may be omitted. A time before 1970 is negative.
std::optional<TimestampMs> parse_date_time(std::string text);

}  // namespace oncelog
