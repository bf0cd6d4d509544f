// A value is the record's id followed by a filler that depends on the id.
#include "tools/torture/store/records.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace oncelog::torture::store_level {
namespace {

char filler_of(RecordId id) {
  return static_cast<char>('a' + id % 26);
}

Status add_records(const RecordBatchView& batch, BatchVerdict verdict, ObservedLog& observed) {
  ONCELOG_TRY_ASSIGN(const Records decoded, read_records(batch));
  for (const RecordView& record : decoded.records) {
    if (record.offset < std::max(observed.start, observed.read_from)) continue;
    ObservedRecord& seen = observed.records.emplace_back(observe(record));
    seen.verdict = verdict;
    if (seen.id == 0 && record.value)
      return make_error(ErrorCode::kDamaged, "unknown value").with_offset(record.offset);
  }
  return {};
}

}  // namespace

std::string key_of(const ModelRecord& record) {
  return 'k' + std::to_string(record.key);
}

std::string value_of(const ModelRecord& record) {
  std::string value(record.value_bytes, filler_of(record.id));
  std::memcpy(value.data(), &record.id, sizeof record.id);
  return value;
}

Buffer batch_of(const ModelRecord& record, const RecordBatchOptions& options, TimestampMs now_ms) {
  RecordBatchBuilder builder(options);
  builder.add({.timestamp_ms = now_ms, .key = key_of(record), .value = value_of(record)});
  return std::move(builder).finish();
}

std::string data_directory_of(const Log& log) {
  return log.directory().substr(0, log.directory().rfind('/'));
}

ObservedRecord observe(const RecordView& record) {
  const std::span<const std::byte> value = record.value.value_or(std::span<const std::byte>());
  RecordId id = 0;
  if (value.size() > sizeof id) std::memcpy(&id, value.data(), sizeof id);
  if (id != 0 && std::to_integer<char>(value.back()) != filler_of(id)) id = 0;
  return {id, value.size(), record.offset};
}

Result<ObservedLog> observe_as_follower(const Log& log, Offset from) {
  FetchBuffer buffer;
  ONCELOG_TRY_ASSIGN(const FetchPage page,
                     log.fetch({.offset = from, .isolation = Isolation::kAcknowledged}, buffer));
  ObservedLog observed{log.topic_id(), data_directory_of(log), from, page.next_offset};
  for (const RecordBatchView& batch : page.batches()) {
    if (!batch.header().is_control())
      ONCELOG_TRY(add_records(batch, BatchVerdict::kNonTransactional, observed));
  }
  return observed;
}

Result<ObservedLog> observe(const Log& log, Offset from) {
  const LogOffsets offsets = log.offsets();
  ObservedLog observed{log.topic_id(), data_directory_of(log), offsets.log_start, offsets.log_end};
  observed.read_from = std::min(std::max(from, observed.start), observed.end);
  FetchBuffer buffer;
  for (Offset next = observed.read_from; next < observed.end;) {
    const FetchRequest request{.offset = next,
                               .bytes_max = 64 << 10,
                               .isolation = Isolation::kLogEnd,
                               .verdicts = true,
                               .stop_at_file_end = next % 2 == 1};
    const Result<FetchPage> fetched = log.fetch(request, buffer);
    if (!fetched.ok()) {
      // The model decides whether a reported gap has lost records.
      const Error& error = fetched.error();
      if (error.code != ErrorCode::kOffsetGap || error.offset <= next) return error;
      next = error.offset;
      continue;
    }
    const FetchPage& page = *fetched;
    for (std::size_t i = 0; i < page.batches().size(); ++i) {
      if (page.verdicts()[i] == BatchVerdict::kControl) continue;
      ONCELOG_TRY(add_records(page.batches()[i], page.verdicts()[i], observed));
    }
    if (page.next_offset <= next)
      return make_error(ErrorCode::kDamaged, "a fetch makes no progress").with_offset(next);
    next = page.next_offset;
  }
  return observed;
}

}  // namespace oncelog::torture::store_level
