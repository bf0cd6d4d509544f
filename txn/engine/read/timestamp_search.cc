// Finding offsets by timestamp.
#include "txn/engine/read/timestamp_search.h"

#include <algorithm>
#include <utility>

#include "storage/format/batch_header.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

/// Returns the first record of a segment, at or after `from`, that both predicates accept.
template <class WantBatch, class WantRecord>
Result<TimestampOffset> find_record(const LogSegment& segment, std::int64_t begin, Offset from,
                                    const DecompressLimits& limits, WantBatch want_batch,
                                    WantRecord want_record) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, segment.file());
  ScanOptions options;
  options.begin = begin;
  options.end = segment.size();
  options.segment_base = segment.base_offset();
  options.check_crc = false;  // checked below, only for the batches that are decoded
  options.limits = limits;
  options.chunk_bytes = 64 << 10;
  SegmentScanner scanner(*file, options);
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) {
      if (!scanner.invalid_batch()) return TimestampOffset{};
      return make_error(ErrorCode::kDamaged, scanner.invalid_batch()->what)
          .at(file->path(), scanner.position());
    }
    if (batch->header.last_offset() < from || !want_batch(batch->header)) continue;
    if (batch->header.magic == 2 && batch_crc(batch->bytes) != batch->header.crc) {
      return make_error(ErrorCode::kDamaged, "CRC does not match")
          .at(file->path(), batch->position)
          .with_offset(batch->header.base_offset);
    }
    Result<Records> records = read_records_of(batch->bytes, limits);
    if (!records.ok()) {
      return std::move(records)
          .error()
          .at(file->path(), batch->position)
          .with_offset(batch->header.base_offset);
    }
    for (const RecordView& record : records->records) {
      if (record.offset < from || !want_record(record)) continue;
      return TimestampOffset{record.offset, record.timestamp, batch->header.leader_epoch};
    }
  }
}

/// Returns the position at which to start scanning for `offset`; 0 if the index has no earlier
/// entry.
Result<std::int64_t> start_near(const LogSegment& segment, Offset offset) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<const SegmentIndexes> indexes, segment.indexes());
  return indexes->offset->lookup(offset).position;
}

}  // namespace

Result<TimestampOffset> find_at_or_after(const SegmentList& list, TimestampMs timestamp,
                                         Offset log_start, const DecompressLimits& limits) {
  for (const std::shared_ptr<LogSegment>& segment : list.segments) {
    if (segment->largest_timestamp() < timestamp) continue;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<const SegmentIndexes> indexes, segment->indexes());
    const Offset below = std::max(indexes->time->lookup(timestamp - 1).offset, log_start);
    ONCELOG_TRY_ASSIGN(const std::int64_t begin, start_near(*segment, below));
    ONCELOG_TRY_ASSIGN(
        const TimestampOffset found,
        find_record(
            *segment, begin, log_start, limits,
            [&](const BatchHeader& header) { return header.max_timestamp >= timestamp; },
            [&](const RecordView& record) { return record.timestamp >= timestamp; }));
    // The segment's matching records may all be below the log start. Then try the next segment.
    if (found.offset != kNoOffset) return found;
  }
  return TimestampOffset{};
}

Result<TimestampOffset> find_maximum(const SegmentList& list, Offset log_start,
                                     const DecompressLimits& limits) {
  const auto newest = std::max_element(
      list.segments.begin(), list.segments.end(),
      [](const auto& a, const auto& b) { return a->largest_timestamp() < b->largest_timestamp(); });
  const TimestampMs largest = (*newest)->largest_timestamp();
  if (largest == kNoTimestamp) return TimestampOffset{};
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<const SegmentIndexes> indexes, (*newest)->indexes());
  const Offset near = std::max(indexes->time->lookup(largest - 1).offset, log_start);
  ONCELOG_TRY_ASSIGN(const std::int64_t begin, start_near(**newest, near));
  return find_record(
      **newest, begin, log_start, limits,
      [&](const BatchHeader& header) { return header.max_timestamp >= largest; },
      [&](const RecordView& record) { return record.timestamp >= largest; });
}

}  // namespace oncelog
