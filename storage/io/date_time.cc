// Parses with the C library's strptime, which lacks fractions and accepts February 30.
#include "storage/internal/date_time.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <string_view>

namespace oncelog {
namespace {

/// Consumes the front of `rest` if it matches. REQUIRES: a NUL follows `rest`.
bool take_time_fields(std::string_view& rest, const char* format, std::tm& fields) {
  const char* const end = ::strptime(rest.data(), format, &fields);
  if (end != nullptr) rest = {end, rest.data() + rest.size()};
  return end != nullptr;
}

/// Consumes a leading fraction of a second, and truncates it to milliseconds.
std::chrono::milliseconds take_second_fraction(std::string_view& rest) {
  const std::size_t end = std::min(rest.find_first_not_of("0123456789", 1), rest.size());
  if (end < 2 || (rest.front() != '.' && rest.front() != ',')) return {};
  int ms = 0;
  for (std::size_t i = 1; i <= 3; ++i)
    ms = ms * 10 + (i < end ? rest[i] - '0' : 0);
  rest.remove_prefix(end);
  return std::chrono::milliseconds(ms);
}

}  // namespace

std::optional<TimestampMs> parse_date_time(std::string text) {
  namespace chrono = std::chrono;
  std::ranges::replace(text, 't', 'T');
  std::ranges::replace(text, 'z', 'Z');
  std::string_view rest = text;
  std::tm fields{};
  chrono::milliseconds fraction{};
  if (!take_time_fields(rest, "%Y-%m-%d", fields)) return std::nullopt;
  if (rest.starts_with('T') || rest.starts_with(' ')) {
    rest.remove_prefix(1);
    if (!take_time_fields(rest, "%H:%M", fields)) return std::nullopt;
    if (take_time_fields(rest, ":%S", fields)) fraction = take_second_fraction(rest);
    if (!rest.empty() && !take_time_fields(rest, "%z", fields)) return std::nullopt;
  }
  const chrono::year_month_day date =
      chrono::year(fields.tm_year + 1900) / (fields.tm_mon + 1) / fields.tm_mday;
  const chrono::seconds zone(fields.tm_gmtoff);
  if (!rest.empty() || !date.ok() || chrono::abs(zone) >= chrono::days(1)) return std::nullopt;
  return (chrono::seconds(::timegm(&fields)) - zone + fraction).count();
}

}  // namespace oncelog
