// Reads both logs in step.
#include "tools/cli/migrate/read_back.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <string>
#include <string_view>

#include "tools/cli/migrate/target_writer.h"
#include "tools/common/text.h"

namespace oncelog::tools::migrate {
namespace {

bool same_bytes(const OptionalBytes& expected, const void* data, std::size_t size) {
  if (!expected || data == nullptr) return !expected && data == nullptr;
  return expected->size() == size && (size == 0 || std::memcmp(expected->data(), data, size) == 0);
}

bool same_headers(const RecordView& record, const rd_kafka_message_t& message) {
  rd_kafka_headers_t* headers = nullptr;
  const rd_kafka_resp_err_t code = rd().rd_kafka_message_headers(&message, &headers);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR)
    return code == RD_KAFKA_RESP_ERR__NOENT && record.headers.empty();
  if (rd().rd_kafka_header_cnt(headers) != record.headers.size()) return false;
  for (std::size_t i = 0; i < record.headers.size(); ++i) {
    const char* name = "";
    const void* value = nullptr;
    std::size_t size = 0;
    rd().rd_kafka_header_get_all(headers, i, &name, &value, &size);
    const std::string_view key = record.headers[i].key;
    // librdkafka returns a name as a C string.
    if (key.substr(0, key.find('\0')) != name || !same_bytes(record.headers[i].value, value, size))
      return false;
  }
  return true;
}

/// Null if the records are equal.
const char* differing_field(const RecordView& record, const rd_kafka_message_t& message) {
  if (!same_bytes(record.key, message.key, message.key_len)) return "key";
  if (!same_bytes(record.value, message.payload, message.len)) return "value";
  if (rd().rd_kafka_message_timestamp(&message, nullptr) != sendable_timestamp(record.timestamp))
    return "timestamp";
  return same_headers(record, message) ? nullptr : "headers";
}

}  // namespace

Result<bool> read_back(const TargetReader& reader, const SourceLog& log,
                       const PartitionProgress& copied, OffsetMap& map, Progress& progress) {
  const auto mismatch = [&](const std::string& difference) {
    return make_error(
        ErrorCode::kDamaged,
        text("the comparison of {} failed: {}; delete the target topic and migrate it again",
             to_string(log.name), difference));
  };
  ONCELOG_TRY_ASSIGN(const TargetReader::Range range, reader.range_of(log.name));
  // No producer was fenced, so a late request of an interrupted run can follow the copy.
  if (!copied.transactional && range.end > copied.target_end)
    return mismatch(text("target offset {} is not in the source", copied.target_end));
  CommittedRecords source(log);
  Offset next = range.begin;
  bool has_markers = false;
  const auto compare = [&](const rd_kafka_message_t& message) -> Status {
    ONCELOG_TRY_ASSIGN(const RecordView* const record, source.next());
    if (record == nullptr)
      return mismatch(text("target offset {} is not in the source", message.offset));
    if (const char* const field = differing_field(*record, message))
      return mismatch(text("source offset {} and target offset {} differ in their {}",
                           record->offset, message.offset, field));
    has_markers = has_markers || message.offset != next;
    next = message.offset + 1;
    progress.advance(record_bytes(*record));
    return map.add(record->offset, message.offset);
  };
  ONCELOG_TRY(reader.read(log.name, {range.begin, copied.target_end}, compare));
  ONCELOG_TRY_ASSIGN(const RecordView* const missing, source.next());
  if (missing != nullptr)
    return mismatch(text("source offset {} is not in the target", missing->offset));
  ONCELOG_TRY(map.finish(log.log_end, std::max(range.begin, copied.target_end)));
  return has_markers;
}

Status catch_up(const TargetReader& reader, const SourceLog& log, Offset target_end,
                PartitionProgress& copied) {
  CommittedRecords source(log, copied.source_end);
  const auto accept = [&](const rd_kafka_message_t& message) -> Status {
    ONCELOG_TRY_ASSIGN(const RecordView* const record, source.next());
    if (record == nullptr || differing_field(*record, message) != nullptr)
      return make_error(ErrorCode::kAlreadyExists,
                        text("the target has other data at offset {}", message.offset));
    ++copied.records;
    copied.source_end = record->offset + 1;
    copied.target_end = message.offset + 1;
    return {};
  };
  return reader.read(log.name, {copied.target_end, target_end}, accept);
}

}  // namespace oncelog::tools::migrate
