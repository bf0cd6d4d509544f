// Spans of time as text.
#include "tools/common/times.h"

#include <array>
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

}  // namespace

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
