// Joins the lines of a properties file, and splits and unescapes its entries.
#include "storage/internal/java_properties.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "storage/internal/utf8.h"

namespace oncelog {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

std::string_view skip_property_blanks(std::string_view rest) {
  return rest.substr(std::min(rest.size(), rest.find_first_not_of(kPropertyBlanks)));
}

bool ends_with_escape(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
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
      const std::string entry = take_entry();
      if (entry.empty()) continue;
      std::string_view rest = entry;
      ONCELOG_TRY_ASSIGN(const std::string name, unescape_until("=: \t\f", rest));
      rest = skip_property_blanks(rest);
      if (rest.starts_with('=') || rest.starts_with(':')) rest.remove_prefix(1);
      rest = skip_property_blanks(rest);
      ONCELOG_TRY_ASSIGN(file_.values[name], unescape_until("", rest));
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
          at_line(entry_line_,
                  R"(\u must be followed by four hex digits; write \\ for a backslash)"));
    }
    rest.remove_prefix(6);
    std::uint32_t code = *unit;
    const std::uint32_t next = leading_code_unit(rest).value_or(0);
    if ((code & 0xfc00U) == 0xd800 && (next & 0xfc00U) == 0xdc00) {
      code = 0x10000 + ((code & 0x3ffU) << 10U) + (next & 0x3ffU);
      rest.remove_prefix(6);
    }
    // Java encodes half a surrogate pair as a question mark.
    append_utf8(code >= 0xd800 && code <= 0xdfff ? std::uint32_t{'?'} : code, out);
    return {};
  }

  static std::string at_line(std::size_t line, std::string_view message) {
    return std::string("line ").append(std::to_string(line)).append(": ").append(message);
  }

  void warn(std::size_t line, std::string_view message) {
    std::string warning = at_line(line, message);
    if (file_.warnings.empty() || file_.warnings.back() != warning)
      file_.warnings.push_back(std::move(warning));
  }

  std::string_view unread_;
  std::size_t lines_read_ = 0;
  std::size_t entry_line_ = 0;
  PropertiesFile file_;
};

}  // namespace

Result<PropertiesFile> parse_java_properties(std::string_view contents) {
  return PropertiesParser(contents).parse();
}

}  // namespace oncelog
