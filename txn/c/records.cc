// Converts records and batch headers between C and C++.
#include "txn/c/records.h"

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "storage/io/system_clock.h"
#include "txn/c/arguments.h"

namespace oncelog::c {
namespace {

/// The encoder asserts that a batch is below 2 GiB, also if compression expands it.
constexpr std::size_t kBuiltBytesMax = std::size_t{1} << 30;
/// Upper bounds of the length prefixes and fixed fields.
constexpr std::size_t kRecordOverheadBytes = 36;
constexpr std::size_t kHeaderOverheadBytes = 10;

Result<std::optional<std::string_view>> import_field(std::string_view name, oncelog_bytes field) {
  ONCELOG_TRY(import_bytes(name, field.data, field.size));
  if (field.data == nullptr) return std::optional<std::string_view>();
  return std::optional(std::string_view(static_cast<const char*>(field.data), field.size));
}

oncelog_bytes export_field(const OptionalBytes& field) {
  if (!field) return {nullptr, 0};
  if (field->empty()) return {"", 0};
  return {field->data(), field->size()};
}

/// Adds an upper bound of the record's size to `batch_bytes`.
Result<RecordInput> import_into_batch(const oncelog_record& given, std::size_t& batch_bytes) {
  ONCELOG_TRY(check_range("timestamp_ms", given.timestamp_ms, kNoTimestamp));
  RecordInput input;
  input.timestamp_ms = given.timestamp_ms != 0 ? given.timestamp_ms : SystemClock().wall_ms();
  ONCELOG_TRY_ASSIGN(input.key, import_field("key", given.key));
  ONCELOG_TRY_ASSIGN(input.value, import_field("value", given.value));
  ONCELOG_TRY(check_range("header_count", static_cast<std::int64_t>(given.header_count), 0,
                          DecompressLimits().headers_max));
  if (given.header_count > 0 && given.headers == nullptr) return invalid("headers", "is null");
  batch_bytes += kRecordOverheadBytes + given.key.size + given.value.size;
  for (const oncelog_header& header : std::span(given.headers, given.header_count)) {
    ONCELOG_TRY_ASSIGN(const auto key, import_field("header key", header.key));
    ONCELOG_TRY_ASSIGN(const auto value, import_field("header value", header.value));
    if (!key) return invalid("header key", "is null");
    input.headers.push_back({*key, value});
    batch_bytes += kHeaderOverheadBytes + header.key.size + header.value.size;
  }
  if (batch_bytes <= kBuiltBytesMax) return input;
  return make_error(ErrorCode::kMessageTooLarge,
                    "the batch would exceed 1 GiB: " + std::to_string(batch_bytes) + " bytes");
}

}  // namespace

Result<RecordInput> import_record(const oncelog_record* record, std::size_t batch_bytes) {
  ONCELOG_REQUIRE(record);
  ONCELOG_TRY_ASSIGN(const oncelog_record given, import_struct("record", record));
  return import_into_batch(given, batch_bytes);
}

Result<std::vector<RecordInput>> import_records(const oncelog_record* records, std::size_t count) {
  ONCELOG_TRY_ASSIGN(const auto given, import_array("records", records, count));
  std::vector<RecordInput> inputs;
  inputs.reserve(given.size());
  std::size_t batch_bytes = 0;
  for (const oncelog_record& record : given) {
    ONCELOG_TRY_ASSIGN(RecordInput input, import_into_batch(record, batch_bytes));
    inputs.push_back(std::move(input));
  }
  return inputs;
}

Result<RecordReadOptions> import_read_options(const oncelog_read_options* options,
                                              std::int32_t isolation) {
  ONCELOG_TRY_ASSIGN(const auto given, import_struct("options", options));
  const std::uint64_t flags = given.flags;
  ONCELOG_TRY(check_flags(flags, ONCELOG_SELECT_FROM | ONCELOG_SELECT_END | ONCELOG_SELECT_COUNT |
                                     ONCELOG_SELECT_LAST));
  RecordReadOptions result;
  ONCELOG_TRY_ASSIGN(result.isolation, import_enum("isolation", isolation, Isolation::kUnsynced));
  ONCELOG_TRY_ASSIGN(result.from,
                     import_optional("from", given.from, flags, ONCELOG_FLAG(ONCELOG_SELECT_FROM)));
  ONCELOG_TRY_ASSIGN(result.end,
                     import_optional("end", given.end, flags, ONCELOG_FLAG(ONCELOG_SELECT_END)));
  ONCELOG_TRY_ASSIGN(result.count, import_optional("count", given.count, flags,
                                                   ONCELOG_FLAG(ONCELOG_SELECT_COUNT)));
  ONCELOG_TRY_ASSIGN(result.last,
                     import_optional("last", given.last, flags, ONCELOG_FLAG(ONCELOG_SELECT_LAST)));
  return result;
}

RecordVisitor import_visitor(oncelog_record_visitor visit, void* context) {
  std::vector<oncelog_header> headers;
  return [visit, context, headers](const RecordView& record) mutable {
    const oncelog_record exported = export_record(record, headers);
    return visit(context, &exported) != 0;
  };
}

Result<ProducerIdentity> import_producer(std::int64_t id, std::int32_t epoch) {
  ONCELOG_TRY(check_range("producer_id", id, 0));
  ONCELOG_TRY(check_range("producer_epoch", epoch, 0, INT16_MAX));
  return ProducerIdentity{id, static_cast<ProducerEpoch>(epoch)};
}

oncelog_record export_record(const RecordView& record, std::vector<oncelog_header>& headers) {
  headers.clear();
  for (const RecordHeaderView& header : record.headers) {
    const auto key = std::as_bytes(std::span(header.key.data(), header.key.size()));
    headers.push_back({export_field(key), export_field(header.value)});
  }
  return {.struct_size = sizeof(oncelog_record),
          .offset = record.offset,
          .timestamp_ms = record.timestamp,
          .key = export_field(record.key),
          .value = export_field(record.value),
          .headers = headers.data(),
          .header_count = headers.size()};
}

oncelog_batch export_batch(const RecordBatchView& batch) {
  const BatchHeader& header = batch.header();
  std::uint32_t flags = 0;
  if (header.has_producer()) flags |= ONCELOG_BATCH_IDEMPOTENT;
  if (header.is_transactional()) flags |= ONCELOG_BATCH_TRANSACTIONAL;
  if (header.is_control()) flags |= ONCELOG_BATCH_CONTROL;
  if (header.timestamp_type() == TimestampType::kLogAppendTime)
    flags |= ONCELOG_BATCH_LOG_APPEND_TIME;
  return {.struct_size = sizeof(oncelog_batch),
          .bytes = export_field(batch.bytes()),
          .base_offset = header.base_offset,
          .last_offset = header.last_offset(),
          .max_timestamp_ms = header.max_timestamp,
          .producer_id = header.producer_id,
          .producer_epoch = header.producer_epoch,
          .base_sequence = header.base_sequence,
          .leader_epoch = header.leader_epoch,
          .record_count = header.record_count,
          .codec = header.codec_bits(),
          .flags = flags};
}

}  // namespace oncelog::c
