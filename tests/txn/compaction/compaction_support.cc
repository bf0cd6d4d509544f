// Keys and values in logs.
#include "tests/txn/compaction/compaction_support.h"

#include <utility>

#include <gtest/gtest.h>

namespace oncelog::testing {
namespace {

std::optional<std::string> text_of(const OptionalBytes& bytes) {
  if (!bytes) return std::nullopt;
  return std::string(reinterpret_cast<const char*>(bytes->data()), bytes->size());
}

/// Calls `visit` with each page from the log start on.
template <class Visit>
void read_pages(const Log& log, Isolation isolation, Visit visit) {
  FetchBuffer buffer;
  FetchRequest request;
  request.isolation = isolation;
  request.offset = log.offsets().log_start;
  while (true) {
    const Result<FetchPage> page = log.fetch(request, buffer);
    ASSERT_TRUE(page.ok()) << to_string(page.error());
    visit(*page, request.offset);
    if (page->next_offset == request.offset) return;
    request.offset = page->next_offset;
  }
}

}  // namespace

LogOptions compacted_options() {
  LogOptions options;
  options.cleanup_compact = true;
  options.cleanup_delete = false;
  options.segment_bytes = 2048;
  options.index_interval_bytes = 200;
  options.file_delete_delay_ms = 0;
  return options;
}

Buffer make_keyed(const std::vector<KeyValue>& records, const BatchSpec& spec) {
  RecordBatchOptions options;
  options.producer = {spec.producer_id, spec.epoch};
  options.base_sequence = spec.sequence;
  options.transactional = spec.transactional;
  options.codec = spec.codec;
  RecordBatchBuilder batch(options);
  for (const KeyValue& record : records)
    batch.add({.timestamp_ms = spec.timestamp, .key = record.key, .value = record.value});
  return std::move(batch).finish();
}

Offset put(Log& log, const std::string& key, const std::optional<std::string>& value) {
  return must_append(log, make_keyed({{key, value}}));
}

std::vector<Offset> offsets_of(const Contents& contents) {
  std::vector<Offset> out;
  for (const auto& [offset, record] : contents)
    out.push_back(offset);
  return out;
}

Contents contents_of(const Log& log, Isolation isolation) {
  Contents out;
  read_pages(log, isolation, [&](const FetchPage& page, Offset from) {
    std::vector<Records> storage;
    const auto records = visible_records(page, from, isolation, storage);
    ASSERT_TRUE(records.ok()) << to_string(records.error());
    for (const VisibleRecord& visible : *records)
      out[visible.record.offset] = {text_of(visible.record.key), text_of(visible.record.value)};
  });
  return out;
}

std::map<std::string, std::string> table_of(const Contents& contents) {
  std::map<std::string, std::string> out;
  for (const auto& [offset, record] : contents) {
    if (!record.key) continue;
    if (record.value) {
      out[*record.key] = *record.value;
    } else {
      out.erase(*record.key);
    }
  }
  return out;
}

CompactionResult must_compact(Log& log) {
  const Result<CompactionResult> result = log.compact();
  EXPECT_TRUE(result.ok()) << to_string(result.error());
  return result.ok() ? *result : CompactionResult{};
}

std::vector<Offset> bases_of(const Log& log) {
  std::vector<Offset> out;
  const LogState state = log.state().value();
  for (const SegmentInfo& segment : state.segments)
    out.push_back(segment.base_offset);
  return out;
}

std::vector<BatchHeader> headers_of(const Log& log) {
  std::vector<BatchHeader> out;
  read_pages(log, Isolation::kLogEnd, [&](const FetchPage& page, Offset) {
    for (const RecordBatchView& batch : page.batches())
      out.push_back(batch.header());
  });
  return out;
}

}  // namespace oncelog::testing
