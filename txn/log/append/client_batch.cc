// Turns records into one batch.
#include "txn/log/append/client_batch.h"

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>

namespace oncelog {
namespace {

/// The builder asserts that a batch's length fits its field. The log checks max.message.bytes.
Status check_batch_length(std::span<const RecordInput> records) {
  constexpr std::size_t kRecordOverheadBytesMax = 36;
  constexpr std::size_t kHeaderOverheadBytesMax = 10;
  constexpr std::size_t kBytesMax = std::numeric_limits<std::int32_t>::max();
  std::size_t bytes = kBatchHeaderBytes;
  for (const RecordInput& record : records) {
    bytes +=
        kRecordOverheadBytesMax + record.key.value_or("").size() + record.value.value_or("").size();
    for (const RecordHeaderInput& header : record.headers)
      bytes += kHeaderOverheadBytesMax + header.key.size() + header.value.value_or("").size();
  }
  if (bytes <= kBytesMax) return {};
  return make_error(ErrorCode::kMessageTooLarge, "the records need up to " + std::to_string(bytes) +
                                                     " bytes, but a batch has at most " +
                                                     std::to_string(kBytesMax));
}

}  // namespace

Result<Buffer> batch_of_records(std::span<const RecordInput> records, Clock& clock,
                                const RecordBatchOptions& options) {
  if (records.empty()) return make_error(ErrorCode::kInvalidArgument, "no records to append");
  ONCELOG_TRY(check_batch_length(records));
  const TimestampMs now_ms = clock.wall_ms();
  RecordBatchBuilder builder(options);
  for (RecordInput record : records) {
    if (record.timestamp_ms == kNoTimestamp) record.timestamp_ms = now_ms;
    builder.add(record);
  }
  return std::move(builder).finish();
}

}  // namespace oncelog
