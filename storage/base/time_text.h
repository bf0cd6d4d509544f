// Formats a timestamp.
#pragma once

#include <string>

#include "oncelog/types.h"

namespace oncelog {

/// For example "2023-11-14T22:13:20.041Z". Outside the years 1970 to 9999, the plain number.
std::string utc_text(TimestampMs time);

}  // namespace oncelog
