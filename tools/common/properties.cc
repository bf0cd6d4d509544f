// Parses and looks up settings.
#include "tools/common/properties.h"

#include <algorithm>
#include <charconv>

#include "storage/base/message_text.h"
#include "storage/internal/utf8.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

/// As Java's String.trim, removes blanks and control characters.
std::string trim_property(std::string_view value) {
  const auto is_padding = [](char letter) { return static_cast<unsigned char>(letter) <= ' '; };
  while (!value.empty() && is_padding(value.front()))
    value.remove_prefix(1);
  while (!value.empty() && is_padding(value.back()))
    value.remove_suffix(1);
  return std::string(value);
}

/// Converts each line that is not valid UTF-8 from ISO 8859-1.
std::string lines_as_utf8(std::string_view contents) {
  std::string converted;
  while (!contents.empty()) {
    const std::string_view line =
        contents.substr(0, std::min(contents.find_first_of("\r\n"), contents.size() - 1) + 1);
    contents.remove_prefix(line.size());
    std::string_view rest = line;
    while (!rest.empty() && utf8_sequence_length(rest) > 0)
      rest.remove_prefix(utf8_sequence_length(rest));
    if (rest.empty()) {
      converted += line;
    } else {
      for (const char byte : line)
        append_utf8(static_cast<unsigned char>(byte), converted);
    }
  }
  return converted;
}

}  // namespace

Result<PropertiesFile> parse_properties(std::string_view contents) {
  constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
  if (contents.starts_with(kUtf8Mark)) contents.remove_prefix(kUtf8Mark.size());
  if (const std::size_t at = contents.find('\0'); at != std::string_view::npos) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("line {}: the file contains NUL bytes, as UTF-16 does; save it as UTF-8",
                           1 + std::ranges::count(contents.substr(0, at), '\n')));
  }
  ONCELOG_TRY_ASSIGN(PropertiesFile file, parse_java_properties(lines_as_utf8(contents)));
  for (auto& [name, value] : file.values)
    value = trim_property(value);
  return file;
}

Result<std::pair<std::string, std::string>> parse_property(std::string_view setting) {
  const std::size_t equals = setting.find('=');
  std::string name = trim_property(setting.substr(0, equals));
  if (equals == std::string_view::npos || name.empty())
    return make_error(ErrorCode::kInvalidArgument, "expected NAME=VALUE");
  return std::pair{std::move(name), trim_property(setting.substr(equals + 1))};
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
  return found == config.end() ? policy == "delete" : found->second.contains(policy);
}

}  // namespace oncelog::tools
