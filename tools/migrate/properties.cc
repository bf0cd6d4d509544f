// Parses and looks up settings.
#include "tools/migrate/properties.h"

#include <algorithm>
#include <charconv>
#include <cstddef>

#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

std::string_view without_padding(std::string_view value) {
  constexpr std::string_view kSpace = " \t";
  value.remove_prefix(std::min(value.size(), value.find_first_not_of(kSpace)));
  return value.substr(0, value.find_last_not_of(kSpace) + 1);
}

}  // namespace

Result<std::pair<std::string, std::string>> parse_property(std::string_view setting) {
  const std::size_t equals = setting.find('=');
  const std::string_view name = without_padding(setting.substr(0, equals));
  if (equals == std::string_view::npos || name.empty())
    return make_error(ErrorCode::kInvalidArgument, "expected NAME=VALUE");
  return std::pair{std::string(name), std::string(without_padding(setting.substr(equals + 1)))};
}

Result<Properties> parse_properties(std::string_view lines) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (lines.starts_with(kByteOrderMark)) lines.remove_prefix(kByteOrderMark.size());
  if (lines.find('\0') != std::string_view::npos)
    return make_error(ErrorCode::kInvalidArgument, "the file contains NUL bytes; save it as UTF-8");
  Properties out;
  for (int number = 1; !lines.empty(); ++number) {
    const std::size_t end = std::min(lines.size(), lines.find_first_of("\r\n"));
    const std::string_view line = without_padding(lines.substr(0, end));
    lines.remove_prefix(std::min(lines.size(), end + (lines.substr(end, 2) == "\r\n" ? 2 : 1)));
    if (line.empty() || line.starts_with('#')) continue;
    const auto property = parse_property(line);
    if (!property.ok())
      return make_error(ErrorCode::kInvalidArgument,
                        text("line {}: {}", number, property.error().message));
    out[property->first] = property->second;
  }
  return out;
}

std::string value_of(const Properties& properties, const std::string& name) {
  const auto found = properties.find(name);
  return found == properties.end() ? std::string() : found->second;
}

std::int64_t integer_of(const Properties& properties, const std::string& name,
                        std::int64_t otherwise) {
  const std::string value = value_of(properties, name);
  std::from_chars(value.data(), value.data() + value.size(), otherwise);
  return otherwise;
}

bool has_cleanup_policy(const Properties& config, std::string_view policy) {
  const auto found = config.find("cleanup.policy");
  return found == config.end() ? policy == "delete"
                               : found->second.find(policy) != std::string::npos;
}

}  // namespace oncelog::tools::migrate
