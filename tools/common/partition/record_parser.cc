// The input formats of `produce`.
#include "tools/common/partition/record_parser.h"

#include <charconv>

#include "tools/common/text.h"
#include "tools/common/times.h"

namespace oncelog::tools {
namespace {

constexpr const RecordInput* kNoInputRecord = nullptr;
/// Lines reuse one JSON tree, whose strings never shrink. It is freed after this much input, so a
/// large record is freed before the next line is read.
constexpr std::size_t kReusedJsonBytesMax = 256 << 10;
constexpr std::string_view kUtf8ByteOrderMark = "\xef\xbb\xbf";

/// UTF-32 in little-endian order starts like UTF-16.
bool has_wide_byte_order_mark(std::string_view line) {
  return line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff") ||
         line.starts_with(std::string_view("\0\0\xfe\xff", 4));
}

bool is_consume_record(std::string_view line) {
  if (!line.starts_with(R"({"offset":)")) return false;
  const Result<Json> json = parse_json(line);
  JsonRecord record;
  return json.ok() && record_from_json(*json, record).ok();
}

/// Ten digits are 2001 to 2286 in seconds, and 1970 in milliseconds. A line with an offset is from
/// an export, which is restored as it was.
Status refuse_timestamp_in_seconds(const Json& line, TimestampMs time) {
  if (time < 1'000'000'000 || time > 9'999'999'999 || !line["offset"].is_null()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    text("\"timestamp\" {} looks like seconds; as milliseconds it is {}, so "
                         "retention could delete the record at once; multiply it by 1000, or use "
                         "--force",
                         time, utc_text(time)));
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

Result<const RecordInput*> RecordParser::next() {
  while (true) {
    if (json_bytes_ > kReusedJsonBytesMax) {
      from_json_ = {};
      json_ = {};
      json_bytes_ = 0;
    }
    lines_.release_line();
    ONCELOG_TRY_ASSIGN(const std::optional<std::string_view> line, lines_.next());
    if (!line) return kNoInputRecord;
    ++line_;
    Result<const RecordInput*> record = parse(*line);
    if (!record.ok()) {
      return make_error(record.error().code, text("line {}: {}", line_, record.error().message))
          .with_cause_of(record.error())
          .at("standard input");
    }
    if (*record != nullptr) return record;
  }
}

Result<const RecordInput*> RecordParser::parse(std::string_view line) {
  if (format_ == InputFormat::kRaw) return split(line);
  if (line_ == 1 && has_wide_byte_order_mark(line)) {
    return make_error(ErrorCode::kInvalidArgument,
                      "the input is UTF-16 or UTF-32; convert it with `iconv -f UTF-16 -t UTF-8`, "
                      "or store its bytes with --input-format raw");
  }
  // Concatenated files have a byte order mark on later lines too.
  if (line.starts_with(kUtf8ByteOrderMark)) {
    line.remove_prefix(kUtf8ByteOrderMark.size());
    if (line.empty() && lines_.at_end()) return kNoInputRecord;  // an empty file
  }
  if (line.ends_with('\r')) line.remove_suffix(1);
  if (format_ == InputFormat::kJson) return parse_json_line(line);
  if (line_ == 1) looks_like_json_records_ = is_consume_record(line);
  if (line.contains('\r')) with_carriage_return_.add(line_);
  return split(line);
}

Result<const RecordInput*> RecordParser::parse_json_line(std::string_view line) {
  if (line.find_first_not_of(" \t\r") == std::string_view::npos) return kNoInputRecord;
  json_bytes_ += line.size();
  if (const Status parsed = parse_json_into(line, json_); !parsed.ok()) {
    return make_error(ErrorCode::kInvalidArgument,
                      text("{}; expected one JSON object per line, and this line starts with '{}'",
                           parsed.error().message, line.substr(0, 40)));
  }
  lines_.release_line();
  if (is_consume_summary(json_)) return kNoInputRecord;
  ONCELOG_TRY(record_from_json(json_, from_json_));
  if (!allows_ten_digit_timestamps_)
    ONCELOG_TRY(refuse_timestamp_in_seconds(json_, from_json_.input.timestamp_ms));
  if (!from_json_.has_timestamp) from_json_.input.timestamp_ms = clock_.wall_ms();
  return &std::as_const(from_json_.input);
}

const RecordInput* RecordParser::split(std::string_view line) {
  record_.timestamp_ms = clock_.wall_ms();
  record_.key.reset();
  if (!key_separator_.empty()) {
    const std::size_t at = line.find(key_separator_);
    if (at == std::string_view::npos) {
      without_separator_.add(line_);
    } else {
      record_.key = line.substr(0, at);
      line.remove_prefix(at + key_separator_.size());
    }
  }
  record_.value = line;
  return &record_;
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
