// Turns the input lines of `produce` into records.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/record_batch.h"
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

/// LIFETIME  borrows `lines` and `clock`.
class RecordParser {
 public:
  /// With an empty `key_separator`, text and raw records have no key. `clock` gives a record its
  /// timestamp if the line has none.
  RecordParser(LineReader& lines, Clock& clock, InputFormat format, std::string key_separator,
               bool allows_ten_digit_timestamps)
      : lines_(lines),
        clock_(clock),
        format_(format),
        key_separator_(std::move(key_separator)),
        allows_ten_digit_timestamps_(allows_ten_digit_timestamps) {}

  /// Returns a record that is valid until the next call, or null at the end of the input.
  ///
  /// Errors:
  /// - kInvalidArgument: the input is UTF-16 or UTF-32, or a line of JSON is not a record.
  /// - kInvalidArgument: a line without an offset has a timestamp of ten digits, unless allowed.
  /// - Those of `LineReader::next`.
  Result<const RecordInput*> next();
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

  /// These return null for a line that has no record.
  Result<const RecordInput*> parse(std::string_view line);
  Result<const RecordInput*> parse_json_line(std::string_view line);
  const RecordInput* split(std::string_view line);

  LineReader& lines_;
  Clock& clock_;
  const InputFormat format_;
  const std::string key_separator_;
  const bool allows_ten_digit_timestamps_;
  RecordInput record_;  // points into the line
  Json json_;
  JsonRecord from_json_;        // points into `json_`
  std::size_t json_bytes_ = 0;  // of the lines that have been parsed into `json_`
  std::int64_t line_ = 0;
  Occurrences without_separator_;
  Occurrences with_carriage_return_;
  bool looks_like_json_records_ = false;
};

}  // namespace oncelog::tools
