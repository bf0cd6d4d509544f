// Turns the input lines of `produce` into records.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "tools/common/line_reader.h"
#include "tools/common/partition/record_json.h"

namespace oncelog::tools {

enum class InputFormat : std::uint8_t {
  kText,  ///< a line without its byte order mark and the CR of CRLF
  kJson,  ///< as in record_json.h
  kRaw,   ///< all bytes up to LF
};

/// Replaces \t and \xHH. Any other backslash stands for itself.
std::string unescape_separator(std::string_view separator);

/// LIFETIME  borrows `lines`.
class RecordParser {
 public:
  /// With an empty `key_separator`, text and raw records have no key.
  RecordParser(LineReader& lines, InputFormat format, std::string key_separator)
      : lines_(lines), format_(format), key_separator_(std::move(key_separator)) {}

  /// Returns nothing at the end of the input.
  ///
  /// Errors:
  /// - kInvalidArgument: the input is UTF-16 or UTF-32, or a line of JSON is not a record.
  /// - Those of `LineReader::next`.
  Result<std::optional<ParsedRecord>> next();
  /// The line number of the last record, counted from 1.
  std::int64_t line() const { return line_; }
  /// Messages about lines that were probably not read as the user intended.
  std::vector<std::string> warnings() const;

 private:
  struct Occurrences {
    std::int64_t lines = 0;
    std::int64_t first_line = 0;

    void add(std::int64_t line) {
      if (lines++ == 0) first_line = line;
    }
  };

  Result<std::optional<ParsedRecord>> parse(std::string_view line);
  ParsedRecord split(std::string_view line);

  LineReader& lines_;
  const InputFormat format_;
  const std::string key_separator_;
  std::int64_t line_ = 0;
  Occurrences without_separator_;
  Occurrences with_carriage_return_;
  bool looks_like_json_records_ = false;
};

}  // namespace oncelog::tools
