// Spans of time as text.
#include "tools/common/times.h"

#include <array>
#include <charconv>
#include <chrono>
#include <cstddef>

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

/// Takes fields off the front of a time.
struct TimeCursor {
  std::string_view rest;
  bool valid = true;

  bool take_any(std::string_view characters) {
    if (rest.empty() || !characters.contains(rest.front())) return false;
    rest.remove_prefix(1);
    return true;
  }
  bool at_digit() const { return !rest.empty() && rest.front() >= '0' && rest.front() <= '9'; }
  unsigned number(int digits, unsigned max, std::string_view separator = {}) {
    if (!separator.empty() && !take_any(separator)) valid = false;
    unsigned value = 0;
    for (; digits > 0 && at_digit(); --digits) {
      value = value * 10 + static_cast<unsigned>(rest.front() - '0');
      rest.remove_prefix(1);
    }
    if (digits > 0 || value > max) valid = false;
    return value;
  }
  std::int64_t hours_and_minutes_ms() {
    const std::int64_t hours = number(2, 23);
    return hours * kHourMs + number(2, 59, ":") * kMinuteMs;
  }
  std::int64_t seconds_ms() {
    std::int64_t ms = number(2, 59) * kSecondMs;
    if (!take_any(".,")) return ms;
    for (std::int64_t unit = 100; unit == 100 || at_digit(); unit /= 10)
      ms += number(1, 9) * unit;
    return ms;
  }
};

}  // namespace

std::optional<TimestampMs> parse_time(std::string_view input) {
  TimestampMs ms = 0;
  const char* const end = input.data() + input.size();
  if (const auto parsed = std::from_chars(input.data(), end, ms);
      parsed.ec == std::errc{} && parsed.ptr == end)
    return ms >= 0 ? std::optional(ms) : std::nullopt;
  TimeCursor cursor{input};
  const std::chrono::year_month_day date{
      std::chrono::year(static_cast<int>(cursor.number(4, 9999))),
      std::chrono::month(cursor.number(2, 12, "-")), std::chrono::day(cursor.number(2, 31, "-"))};
  if (!cursor.valid || !date.ok()) return std::nullopt;
  ms = std::chrono::sys_days(date).time_since_epoch().count() * kDayMs;
  if (cursor.take_any("Tt ")) {
    ms += cursor.hours_and_minutes_ms();
    if (cursor.take_any(":")) ms += cursor.seconds_ms();
    const int sign = cursor.rest.starts_with('-') ? -1 : 1;
    if (!cursor.take_any("Zz") && cursor.take_any("+-")) ms -= sign * cursor.hours_and_minutes_ms();
  }
  return cursor.valid && cursor.rest.empty() && ms >= 0 ? std::optional(ms) : std::nullopt;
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
