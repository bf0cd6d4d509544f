// Defines which batches compaction can read. Both phases must agree: a batch that is kept as
// unreadable must not have put its keys in the offset map.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "oncelog/record_batch.h"
#include "oncelog/result.h"

#include "storage/format/record.h"

namespace oncelog {

/// Calls `visit(offset, record, stored_bytes)` for each of a batch's uncompressed `records`.
/// Returns kInvalidRecord if the batch is malformed; the caller must then discard what it visited.
template <class Visit>
Status for_each_stored_record(const BatchHeader& header, std::span<const std::byte> records,
                              const Visit& visit) {
  const auto invalid_record = [&](std::int32_t index, const std::string& what) {
    return make_error(ErrorCode::kInvalidRecord, "record " + std::to_string(index) + ": " + what)
        .with_offset(header.base_offset);
  };
  std::int32_t last_delta = -1;
  ByteCursor cursor(records);
  for (std::int32_t i = 0; i < header.record_count; ++i) {
    const std::span<const std::byte> rest = cursor.rest();
    const Result<ParsedRecord> record = take_record(cursor, RecordRules::kAsStored, nullptr);
    if (!record.ok()) return invalid_record(i, record.error().message);
    if (record->offset_delta <= last_delta || record->offset_delta > header.last_offset_delta) {
      return invalid_record(i, "offset delta is " + std::to_string(record->offset_delta));
    }
    last_delta = record->offset_delta;
    visit(header.base_offset + last_delta, *record, rest.first(rest.size() - cursor.left()));
  }
  if (cursor.left() != 0)
    return invalid_record(header.record_count, "trailing bytes after the last record");
  return {};
}

}  // namespace oncelog
