// Spans of time, for people.
#pragma once

#include <cstdint>
#include <string>

#include "storage/base/time_text.h"  // utc_text

namespace oncelog::tools {

/// The two largest units: "3 d 4 h", "12 min 5 s", "40 ms". Negative ones with a minus.
std::string span_text(std::int64_t duration_ms);

}  // namespace oncelog::tools
