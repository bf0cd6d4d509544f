// A record as the line of JSON that `consume` prints and `produce` reads.
//
// FORMAT  see `oncelog produce --help`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "tools/common/json.h"

namespace oncelog::tools {

/// A record that points into its JSON value, or into `decoded`.
struct JsonRecord {
  RecordInput input;
  bool has_timestamp = false;
  std::vector<std::vector<std::byte>> decoded;  ///< the fields that were in base64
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
/// Overwrites `record` and reuses its memory. After an error, its content is unspecified.
///
/// Errors:
/// - kInvalidArgument: a member is unknown or invalid, or contradicts its base64 form.
Status record_from_json(const Json& json, JsonRecord& record);

}  // namespace oncelog::tools
