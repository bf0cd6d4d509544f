// Formats spans of time, and parses points in time.
#include "tools/common/times.h"

#include <array>
#include <charconv>
#include <cstddef>
#include <utility>

#include "storage/internal/date_time.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::int64_t kSecondMs = 1000;
constexpr std::int64_t kMinuteMs = 60 * kSecondMs;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;
constexpr std::int64_t kDayMs = 24 * kHourMs;

struct Unit {
  std::int64_t ms;
  const char* name;
};
constexpr std::array<Unit, 5> kUnits{
    {{kDayMs, "d"}, {kHourMs, "h"}, {kMinuteMs, "min"}, {kSecondMs, "s"}, {1, "ms"}}};

}  // namespace

Result<std::optional<TimestampMs>> TimeArgument::parse(std::string_view option) const {
  constexpr std::size_t kMillisecondDigits = 13;  // from September 2001 to the year 2286
  std::optional<TimestampMs> time;
  if (!is_given()) return time;
  TimestampMs ms = 0;
  const char* const end = value.data() + value.size();
  const auto parsed = std::from_chars(value.data(), end, ms);
  const bool is_number = parsed.ec == std::errc{} && parsed.ptr == end && ms >= 0;
  time = is_number ? ms : parse_date_time(value);
  const bool has_other_unit = is_number && ms != 0 && value.size() != kMillisecondDigits;
  if (time && *time >= 0 && !has_other_unit) return time;
  std::string message =
      text("{} must be 13 digits of ms since 1970 or a time like 2024-05-01T12:00:00Z, not {}",
           option, value.empty() ? "empty" : value);
  if (has_other_unit && value.size() < kMillisecondDigits)
    message += text(", which as ms would be {}", utc_text(ms));
  return make_error(ErrorCode::kInvalidArgument, std::move(message));
}

std::string span_text(std::int64_t duration_ms) {
  if (duration_ms == INT64_MIN) ++duration_ms;
  if (duration_ms < 0) return "-" + span_text(-duration_ms);
  for (std::size_t i = 0; i + 1 < kUnits.size(); ++i) {
    if (duration_ms < kUnits[i].ms) continue;
    const std::int64_t rest = duration_ms % kUnits[i].ms / kUnits[i + 1].ms;
    // Milliseconds behind seconds tell nobody anything.
    const bool shown = rest != 0 && kUnits[i + 1].ms > 1;
    return text("{} {}", duration_ms / kUnits[i].ms, kUnits[i].name) +
           (shown ? text(" {} {}", rest, kUnits[i + 1].name) : "");
  }
  return text("{} ms", duration_ms);
}

}  // namespace oncelog::tools
