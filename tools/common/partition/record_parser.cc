// The input formats of `produce`.
#include "tools/common/partition/record_parser.h"

#include <charconv>

#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

constexpr std::string_view kUtf8ByteOrderMark = "\xef\xbb\xbf";

/// UTF-32 in little-endian order starts like UTF-16.
bool has_wide_byte_order_mark(std::string_view line) {
  return line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff") ||
         line.starts_with(std::string_view("\0\0\xfe\xff", 4));
}

bool is_consume_record(std::string_view line) {
  if (!line.starts_with(R"({"offset":)")) return false;
  const Result<Json> json = parse_json(line);
  return json.ok() && record_from_json(*json).ok();
}

/// Returns nothing for a line that has no record.
Result<std::optional<ParsedRecord>> parse_json_line(std::string_view line) {
  if (line.find_first_not_of(" \t\r") == std::string_view::npos)
    return std::optional<ParsedRecord>();
  const Result<Json> json = parse_json(line);
  if (!json.ok()) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("{}; expected one JSON object per line, and this line starts with '{}'",
                           json.error().message, line.substr(0, 40)));
  }
  if (is_consume_summary(*json)) return std::optional<ParsedRecord>();
  ONCELOG_TRY_ASSIGN(ParsedRecord record, record_from_json(*json));
  return std::optional(std::move(record));
}

}  // namespace

std::string unescape_separator(std::string_view separator) {
  std::string out;
  while (!separator.empty()) {
    unsigned char byte = 0;
    const char* const begin = separator.data();
    if (separator.starts_with("\\t")) {
      out += '\t';
      separator.remove_prefix(2);
    } else if (separator.starts_with("\\x") && separator.size() >= 4 &&
               std::from_chars(begin + 2, begin + 4, byte, 16).ptr == begin + 4) {
      out += static_cast<char>(byte);
      separator.remove_prefix(4);
    } else {
      out += separator.front();
      separator.remove_prefix(1);
    }
  }
  return out;
}

Result<std::optional<ParsedRecord>> RecordParser::next() {
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<std::string_view> line, lines_.next());
    if (!line) return std::optional<ParsedRecord>();
    ++line_;
    Result<std::optional<ParsedRecord>> record = parse(*line);
    lines_.release_line();
    if (!record.ok()) {
      return make_error(record.error().code, text("line {}: {}", line_, record.error().message))
          .with_cause_of(record.error())
          .at("standard input");
    }
    if (record->has_value()) return record;
  }
}

Result<std::optional<ParsedRecord>> RecordParser::parse(std::string_view line) {
  if (format_ == InputFormat::kRaw) return std::optional(split(line));
  if (line_ == 1 && has_wide_byte_order_mark(line)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the input is UTF-16 or UTF-32; convert it with `iconv -f UTF-16 -t UTF-8`, "
                      "or store its bytes with --input-format raw");
  }
  // Concatenated files have a byte order mark on later lines too.
  if (line.starts_with(kUtf8ByteOrderMark)) {
    line.remove_prefix(kUtf8ByteOrderMark.size());
    if (line.empty() && lines_.at_end()) return std::optional<ParsedRecord>();  // an empty file
  }
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (format_ == InputFormat::kJson) return parse_json_line(line);
  if (line_ == 1) looks_like_json_records_ = is_consume_record(line);
  if (line.contains('\r')) with_carriage_return_.add(line_);
  return std::optional(split(line));
}

ParsedRecord RecordParser::split(std::string_view line) {
  ParsedRecord record;
  if (!key_separator_.empty()) {
    const std::size_t at = line.find(key_separator_);
    if (at == std::string_view::npos) {
      without_separator_.add(line_);
    } else {
      record.key = line.substr(0, at);
      line.remove_prefix(at + key_separator_.size());
    }
  }
  record.value = line;
  return record;
}

std::vector<std::string> RecordParser::warnings() const {
  std::vector<std::string> out;
  if (without_separator_.lines > 0) {
    out.push_back(text("no key for {} without the separator '{}'; the first is line {}",
                       count_text(without_separator_.lines, "line"), key_separator_,
                       without_separator_.first_line));
  }
  if (with_carriage_return_.lines > 0) {
    out.push_back(
        text("kept the carriage returns inside {}, because only LF and CRLF end a line; the first "
             "is line {}",
             count_text(with_carriage_return_.lines, "line"), with_carriage_return_.first_line));
  }
  if (looks_like_json_records_) {
    out.emplace_back(
        "the input looks like `consume --json`, but each line became a value; "
        "--input-format json restores the records");
  }
  return out;
}

}  // namespace oncelog::tools
