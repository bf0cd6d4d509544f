// Finding offsets by timestamp.
#include "txn/log/read/timestamp_search.h"

#include <algorithm>
#include <utility>

#include "storage/format/batch_header.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/segment_scanner.h"
#include "txn/log/read/batch_locator.h"

namespace oncelog {
namespace {

struct WantedRecord {
  TimestampMs timestamp_min = 0;
  Offset offset_min = 0;
};

/// Returns kNoOffset if the batch has no such record.
Result<TimestampOffset> find_in_batch(const ScannedBatch& batch, const WantedRecord& wanted,
                                      const DecompressLimits& limits) {
  ONCELOG_TRY_ASSIGN(const Records records, read_records_of(batch.bytes, limits));
  for (const RecordView& record : records.records) {
    if (record.offset >= wanted.offset_min && record.timestamp >= wanted.timestamp_min)
      return TimestampOffset{record.offset, record.timestamp, batch.header.leader_epoch};
  }
  return TimestampOffset{};
}

/// A corrupt batch is skipped only if its header and its records independently rule it out.
Result<TimestampOffset> search_batch(const ScannedBatch& batch, const WantedRecord& wanted,
                                     const DecompressLimits& limits) {
  const BatchHeader& header = batch.header;
  const bool may_match =
      header.last_offset() >= wanted.offset_min && header.max_timestamp >= wanted.timestamp_min;
  if (header.magic != 2 || batch_crc(batch.bytes) == header.crc)
    return may_match ? find_in_batch(batch, wanted, limits) : TimestampOffset{};
  if (!may_match && header.timestamp_type() == TimestampType::kCreateTime) {
    Result<TimestampOffset> found = find_in_batch(batch, wanted, limits);
    if (found.ok() && found->offset == kNoOffset) return found;
  }
  return make_error(ErrorCode::kDamaged, "CRC does not match");
}

/// Checks each base offset against the neighbouring batches, as a fetch does.
Result<TimestampOffset> find_record(const LogSegment& segment, const WantedRecord& wanted,
                                    const DecompressLimits& limits) {
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<const SegmentIndexes> indexes, segment.indexes());
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, segment.file());
  const Offset first =
      std::max(indexes->time->lookup(wanted.timestamp_min - 1).offset, wanted.offset_min);
  const std::int64_t size = segment.size();
  const BatchLocator locator(segment, *file, size, /*verify=*/false, /*checks_offsets=*/true);
  ONCELOG_TRY_ASSIGN(const BatchLocator::Location start, locator.find(*indexes->offset, first));
  if (start.position < 0) return TimestampOffset{};
  ScanOptions options;
  options.begin = start.position;
  options.end = size;
  options.segment_base = segment.base_offset();
  options.expected_offset = start.base_offset;
  options.check_crc = false;  // `search_batch` does
  options.limits = limits;
  options.chunk_bytes = 64 << 10;
  SegmentScanner scanner(*file, options);
  while (true) {
    ONCELOG_TRY_ASSIGN(const BatchLocator::Step step, locator.next(scanner));
    if (step.corruption) return locator.error_of(*step.corruption);
    if (!step.batch) return TimestampOffset{};
    Result<TimestampOffset> found = search_batch(*step.batch, wanted, limits);
    if (!found.ok()) {
      return std::move(found)
          .error()
          .at(file->path(), step.batch->position)
          .with_offset(step.batch->header.base_offset);
    }
    if (found->offset != kNoOffset) return found;
  }
}

}  // namespace

Result<TimestampOffset> find_at_or_after(const SegmentList& list, TimestampMs timestamp,
                                         Offset log_start, const DecompressLimits& limits) {
  for (const std::shared_ptr<LogSegment>& segment : list.segments) {
    if (segment->largest_timestamp() < timestamp || segment->next_offset() <= log_start) continue;
    ONCELOG_TRY_ASSIGN(const TimestampOffset found,
                       find_record(*segment, {timestamp, log_start}, limits));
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
  return find_record(**newest, {largest, log_start}, limits);
}

}  // namespace oncelog
