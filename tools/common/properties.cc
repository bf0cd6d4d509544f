// Parses and looks up settings.
#include "tools/common/properties.h"

#include <algorithm>
#include <charconv>
#include <optional>

#include "storage/base/message_text.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

std::string_view skip_property_blanks(std::string_view rest) {
  return rest.substr(std::min(rest.size(), rest.find_first_not_of(kPropertyBlanks)));
}

/// As Java's String.trim, removes blanks and control characters.
std::string trim_property(std::string_view value) {
  const auto is_padding = [](char letter) { return static_cast<unsigned char>(letter) <= ' '; };
  while (!value.empty() && is_padding(value.front()))
    value.remove_prefix(1);
  while (!value.empty() && is_padding(value.back()))
    value.remove_suffix(1);
  return std::string(value);
}

bool ends_with_escape(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

void append_code_point(std::uint32_t code, std::string& out) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  const unsigned continuations = 1U + (code >= 0x800 ? 1U : 0U) + (code >= 0x10000 ? 1U : 0U);
  out += static_cast<char>((0xff80U >> continuations) | (code >> (6 * continuations)));
  for (unsigned left = continuations; left > 0; --left)
    out += static_cast<char>(0x80U | ((code >> (6 * (left - 1))) & 0x3fU));
}

/// Returns valid UTF-8 unchanged, and converts anything else from ISO 8859-1.
std::string entry_as_utf8(const std::string& entry) {
  std::string_view rest = entry;
  while (!rest.empty() && utf8_sequence_length(rest) > 0)
    rest.remove_prefix(utf8_sequence_length(rest));
  if (rest.empty()) return entry;
  std::string converted;
  for (const char byte : entry)
    append_code_point(static_cast<unsigned char>(byte), converted);
  return converted;
}

/// The UTF-16 code unit of a leading \uXXXX.
std::optional<std::uint32_t> leading_code_unit(std::string_view rest) {
  if (rest.size() < 6 || !rest.starts_with("\\u")) return std::nullopt;
  std::uint32_t unit = 0;
  const char* const end = rest.data() + 6;
  if (std::from_chars(rest.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

class PropertiesParser {
 public:
  explicit PropertiesParser(std::string_view contents) : unread_(contents) {}

  Result<PropertiesFile> parse() && {
    while (!unread_.empty()) {
      const std::string entry = entry_as_utf8(take_entry());
      if (entry.empty()) continue;
      std::string_view rest = entry;
      ONCELOG_TRY_ASSIGN(const std::string name, unescape_until("=: \t\f", rest));
      rest = skip_property_blanks(rest);
      if (rest.starts_with('=') || rest.starts_with(':')) rest.remove_prefix(1);
      ONCELOG_TRY_ASSIGN(const std::string value, unescape_until("", rest));
      file_.values[name] = trim_property(value);
      file_.lines[name] = entry_line_;
    }
    return std::move(file_);
  }

 private:
  std::string_view take_line() {
    const std::string_view line = unread_.substr(0, unread_.find_first_of("\r\n"));
    unread_.remove_prefix(line.size());
    if (!unread_.empty()) unread_.remove_prefix(unread_.starts_with("\r\n") ? 2 : 1);
    ++lines_read_;
    return skip_property_blanks(line);
  }

  /// Joins a line with its continuation lines. Empty for a blank line or a comment.
  std::string take_entry() {
    entry_line_ = lines_read_ + 1;
    std::string entry;
    while (true) {
      const std::string_view line = take_line();
      if (entry.empty() && (line.starts_with('#') || line.starts_with('!'))) return entry;
      entry += line;
      if (!ends_with_escape(line)) {
        if (ends_with_escape(line.substr(0, line.find_last_not_of(kPropertyBlanks) + 1)))
          warn(lines_read_, "a backslash that is followed by blanks does not continue the line");
        return entry;
      }
      entry.pop_back();
    }
  }

  /// Consumes `rest` up to the first unescaped character of `stops`.
  Result<std::string> unescape_until(std::string_view stops, std::string_view& rest) {
    std::string out;
    while (!rest.empty() && !stops.contains(rest.front())) {
      if (rest.starts_with("\\u")) {
        ONCELOG_TRY(take_unicode_escape(rest, out));
      } else if (rest.front() == '\\' && rest.size() > 1) {
        out += unescape(rest[1]);
        rest.remove_prefix(2);
      } else {
        out += rest.front();
        rest.remove_prefix(1);
      }
    }
    return out;
  }

  char unescape(char letter) {
    if (const std::size_t at = std::string_view("tnrf").find(letter); at != std::string_view::npos)
      return std::string_view("\t\n\r\f")[at];
    if (!std::string_view("\\=:#!\"' \t\f").contains(letter))
      warn(entry_line_, R"(a single backslash is dropped; write \\ to keep it)");
    return letter;
  }

  Status take_unicode_escape(std::string_view& rest, std::string& out) const {
    const std::optional<std::uint32_t> unit = leading_code_unit(rest);
    if (!unit) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text(R"(line {}: \u must be followed by four hex digits; write \\ for a backslash)",
               entry_line_));
    }
    rest.remove_prefix(6);
    std::uint32_t code = *unit;
    const std::uint32_t next = leading_code_unit(rest).value_or(0);
    if ((code & 0xfc00U) == 0xd800 && (next & 0xfc00U) == 0xdc00) {
      code = 0x10000 + ((code & 0x3ffU) << 10U) + (next & 0x3ffU);
      rest.remove_prefix(6);
    }
    // Java encodes half a surrogate pair as a question mark.
    append_code_point(code >= 0xd800 && code <= 0xdfff ? std::uint32_t{'?'} : code, out);
    return {};
  }

  void warn(std::size_t line, std::string_view message) {
    std::string warning = text("line {}: {}", line, message);
    if (file_.warnings.empty() || file_.warnings.back() != warning)
      file_.warnings.push_back(std::move(warning));
  }

  std::string_view unread_;
  std::size_t lines_read_ = 0;
  std::size_t entry_line_ = 0;
  PropertiesFile file_;
};

}  // namespace

Result<PropertiesFile> parse_properties(std::string_view contents) {
  constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
  if (contents.starts_with(kUtf8Mark)) contents.remove_prefix(kUtf8Mark.size());
  if (const std::size_t at = contents.find('\0'); at != std::string_view::npos) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("line {}: the file contains NUL bytes, as UTF-16 does; save it as UTF-8",
                           1 + std::ranges::count(contents.substr(0, at), '\n')));
  }
  return PropertiesParser(contents).parse();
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
