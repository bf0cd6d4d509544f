// Spans of time as text, and options for a point in time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

#include "storage/base/time_text.h"  // utc_text

namespace oncelog::tools {

/// The two largest units: "3 d 4 h", "12 min 5 s", "40 ms". Negative ones with a minus.
std::string span_text(std::int64_t duration_ms);

/// The argument of an option for a point in time.
struct TimeArgument {
  /// No command line can contain this, whereas an unset shell variable gives an empty argument.
  static constexpr std::string_view kOmitted{"\0", 1};

  std::string value{kOmitted};

  bool is_given() const { return value != kOmitted; }
  /// Accepts 0, 13 digits of milliseconds since 1970, and the forms of `parse_date_time`. Other
  /// numbers are probably seconds or a date such as 20240501. Returns nullopt if it is not given.
  ///
  /// Errors:
  /// - kInvalidArgument: the value has another form, or is before 1970. The message names `option`.
  Result<std::optional<TimestampMs>> parse(std::string_view option) const;
};

}  // namespace oncelog::tools
