// A record as the line of JSON that `consume` prints and `produce` reads.
//
// FORMAT  see docs/reference/cli.md#records-as-json.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// A record that owns its bytes.
struct ParsedRecord {
  using Header = std::pair<std::string, std::optional<std::string>>;

  std::optional<TimestampMs> timestamp_ms;
  std::optional<std::string> key;
  std::optional<std::string> value;
  std::vector<Header> headers;
};

enum class BytesForm : std::uint8_t { kText, kBase64 };

/// Appends one record's JSON, without a newline. A key, value or list of headers that is not UTF-8
/// also gets a member in base64.
void append_record_json(std::string& out, const RecordView& record);

/// Appends the headers as [name, value] pairs. Returns false if some text is not UTF-8.
bool append_headers_json(std::string& out, const RecordView& record, BytesForm names,
                         BytesForm values);

/// Whether this is the line that `consume` prints after the records.
bool is_consume_summary(const Json& json);

/// The inverse of `append_record_json`. Only the value is required, and the offset is ignored.
///
/// Errors:
/// - kInvalidArgument: a member is unknown or invalid, or contradicts its base64 form.
Result<ParsedRecord> record_from_json(const Json& json);

}  // namespace oncelog::tools
