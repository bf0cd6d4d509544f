// Decodes records of Kafka's internal topics into named fields, for display and diagnosis.
//
// __transaction_state and __consumer_offsets are supported. Field names follow Kafka's schemas.
// Later releases may decode more topics, record types and fields.
// THREADS  any thread.
//
// STABILITY  stable
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

namespace oncelog {

struct DecodedField {
  enum class Type : std::uint8_t { kNull, kInteger, kString, kBytes, kArray, kStruct };
  std::string name = {};  ///< empty for an array element and for a whole key or value
  Type type = Type::kNull;
  std::int64_t integer = 0;                 ///< kInteger
  std::string data = {};                    ///< kString and kBytes
  std::vector<DecodedField> children = {};  ///< kArray and kStruct

  /// The child with that name, or null.
  const DecodedField* find(std::string_view child_name) const;
};

/// Each part is a kStruct, a kNull (such as a tombstone's value), or one of these errors:
/// - kUnsupportedFormat: the record type or version is unknown.
/// - kInvalidRecord: the bytes are malformed.
struct DecodedRecord {
  Result<DecodedField> key;
  /// Empty if the value's schema depends on a key that could not be decoded.
  std::optional<Result<DecodedField>> value;
};

/// Decodes a data record (not a control record). Returns nothing if the topic is not supported.
std::optional<DecodedRecord> decode_internal_record(std::string_view topic,
                                                    const RecordView& record);

}  // namespace oncelog
