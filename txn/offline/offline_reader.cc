// Reads records from segment files and applies the isolation level.
#include "txn/offline/offline_reader.h"

#include <algorithm>
#include <array>

#include "index/offset_index.h"
#include "recovery/inspect/committed_loss.h"
#include "storage/base/endian.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/log/read/batch_locator.h"

namespace oncelog {
namespace {

/// The position of a batch at or before the one that holds `offset`. It comes from the offset index
/// if that is valid, and is 0 otherwise.
std::int64_t batch_position_before(FileSystem& files, const std::string& directory,
                                   const LoadedSegment& segment, File& file, Offset offset) {
  const Offset base = segment.summary.base_offset;
  // The index next to a .log.swap file belongs to the segment that it replaces.
  if (offset <= base || segment.log_file != file_name(FileKind::kLog, base)) return 0;
  const auto bytes = read_whole_file(
      files, directory + "/" + file_name(FileKind::kOffsetIndex, base), kSegmentBytesMax);
  if (!bytes.ok()) return 0;
  const auto index = OffsetIndex::decode(*bytes, base, kSegmentBytesMax, segment.summary.size);
  if (!index.ok()) return 0;
  // An entry names the last offset of its batch, so the one at or below `offset` - 1 is safe.
  const std::int64_t position = (*index)->lookup(offset - 1).position;
  // The index may be that of a segment which has replaced `file`.
  SegmentScanner scanner(file, {.begin = position,
                                .end = segment.summary.size,
                                .segment_base = base,
                                .headers_only = true,
                                .chunk_bytes = kBatchHeaderBytes});
  const auto batch = scanner.next();
  return batch.ok() && *batch && (*batch)->header.base_offset <= offset ? position : 0;
}

/// The scanner notices a raised base offset only at the next batch, which a reader may not reach.
Status check_not_displaced(File& file, const LoadedSegment& segment, const ScannedBatch& batch,
                           Offset expected) {
  if (batch.header.base_offset == expected) return {};
  Offset successor = segment.next_offset;
  if (batch.end() < segment.summary.size) {
    std::array<std::byte, sizeof(Offset)> bytes{};
    ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(batch.end(), bytes));
    if (got == bytes.size()) successor = load_be<Offset>(bytes, 0);
  }
  if (!is_displaced(batch.header, expected, successor)) return {};
  return make_error(ErrorCode::kDamaged,
                    "invalid base offset " + std::to_string(batch.header.base_offset) +
                        ": the batch must end before offset " + std::to_string(successor))
      .at(file.path(), batch.position)
      .with_offset(expected);
}

/// A log that is not open has no appends in flight, so its acknowledged end is its log end.
bool reads_to_log_end(Isolation isolation) {
  return isolation == Isolation::kLogEnd || isolation == Isolation::kAcknowledged ||
         isolation == Isolation::kUnsynced;
}

Offset visible_end(const PartitionOffsets& offsets, Isolation isolation) {
  if (reads_to_log_end(isolation)) return offsets.log_end;
  return isolation == Isolation::kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

}  // namespace

OfflineReader::OfflineReader(FileSystem& files, const OfflineLog& loaded, Isolation isolation)
    : files_(files),
      loaded_(loaded),
      isolation_(isolation),
      bound_(visible_end(loaded.offsets, isolation)) {}

Result<Offset> OfflineReader::read(Offset from, const Visit& visit) {
  return read_batches(from, [&](const ScannedBatch& batch, Offset& next) {
    return read_batch(batch, next, visit);
  });
}

Result<Offset> OfflineReader::read_batches(Offset from, const VisitBatch& visit) {
  if (from > loaded_.log.log_end) ONCELOG_TRY(check_nothing_lost(from));
  ONCELOG_TRY(check_offset_in_log(loaded_, from));
  if (isolation_ == Isolation::kReadCommitted) {
    ONCELOG_TRY_ASSIGN(const auto aborted, aborted_transactions(files_, loaded_, from));
    for (const AbortedTxnInfo& txn : aborted)
      aborted_[txn.producer_id][txn.last_offset] = txn.first_offset;
  }
  Offset next = from;
  bool withheld = false;
  for (const LoadedSegment& segment : loaded_.log.segments) {
    if (segment.next_offset <= next) continue;
    if (segment.summary.base_offset >= bound_) break;
    if (next < segment.summary.base_offset)
      ONCELOG_TRY(check_nothing_lost(next, segment.summary.base_offset));
    ONCELOG_TRY_ASSIGN(const Stop stop, read_segment(segment, next, visit));
    if (stop == Stop::kVisitor) return next;
    withheld = stop == Stop::kBound;
    if (withheld) break;
  }
  ONCELOG_TRY(check_nothing_lost(next));
  return withheld ? next : std::max(next, bound_);
}

/// Markers, aborted records and compaction make offsets sparse, so it counts backwards in growing
/// windows.
Result<Offset> OfflineReader::offset_of_last(std::int64_t count) {
  const Offset start = loaded_.log.log_start;
  Offset from = bound_;
  std::int64_t found = 0;
  while (found < count && from > start) {
    const Offset end = from;
    from -= std::min(from - start, std::max(count - found, bound_ - from));
    ONCELOG_TRY(read(from, [&](const RecordView& record) {
                  if (record.offset < end) ++found;
                  return record.offset < end;
                }).status());
  }
  if (found <= count) return from;
  return read(from, [&](const RecordView&) { return --found > count; });
}

/// Fails with kDamaged if durable records in [`next`, `end`) are missing. Except for kLogEnd, it
/// ignores losses at or above a known high watermark, which no consumer has seen. `bound_` cannot
/// serve as that limit, because losing the end of the log lowers it too.
Status OfflineReader::check_nothing_lost(Offset next, Offset end) const {
  for (const DamageFinding& finding : loaded_.log.report.damage) {
    if (finding.first_offset >= end) continue;
    const std::optional<Offset>& limit = loaded_.known_high_watermark;
    if (!reads_to_log_end(isolation_) && limit && finding.first_offset >= *limit) continue;
    if (finding.last_offset >= 0 && finding.last_offset < next) continue;
    const std::string& directory = loaded_.directory.path;
    std::string what = finding.what;
    if (finding.last_offset >= finding.first_offset)
      what += "; " + affected_records_text(finding.first_offset, finding.last_offset);
    return make_error(ErrorCode::kDamaged, std::move(what))
        .at(finding.file.empty() ? directory : directory + "/" + finding.file, finding.position)
        .with_offset(finding.first_offset);
  }
  return {};
}

Result<OfflineReader::Stop> OfflineReader::read_segment(const LoadedSegment& segment, Offset& next,
                                                        const VisitBatch& visit) {
  const std::string& directory = loaded_.directory.path;
  const std::string path = directory + "/" + segment.log_file;
  ONCELOG_TRY_ASSIGN(const auto file, files_.open(path, OpenMode::kRead));
  ScanOptions options;
  options.segment_base = segment.summary.base_offset;
  options.begin = batch_position_before(files_, directory, segment, *file, next);
  options.end = segment.summary.size;
  SegmentScanner scanner(*file, options);
  while (true) {
    const Offset expected = scanner.next_offset();
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    if (batch->header.last_offset() < next) continue;
    if (expected < bound_) ONCELOG_TRY(check_not_displaced(*file, segment, *batch, expected));
    // A batch that extends past the bound is withheld as a whole.
    if (batch->header.next_offset() > bound_) return Stop::kBound;
    ONCELOG_TRY_ASSIGN(const bool more, visit(*batch, next));
    if (!more) return Stop::kVisitor;
  }
  // It was truncated, even if the same batches have been appended again.
  if (scanner.end() < segment.summary.size) return segment_changed(path);
  if (const auto& invalid = scanner.invalid_batch(); invalid && invalid->expected_offset < bound_)
    return make_error(ErrorCode::kDamaged, invalid->what)
        .at(path, invalid->position)
        .with_offset(invalid->expected_offset);
  return Stop::kEnd;
}

Result<bool> OfflineReader::read_batch(const ScannedBatch& batch, Offset& next,
                                       const Visit& visit) const {
  const BatchHeader& header = batch.header;
  if (!header.is_control() && !is_aborted(header)) {
    ONCELOG_TRY_ASSIGN(const Records records, read_records_of(batch.bytes));
    for (const RecordView& record : records.records) {
      if (record.offset < next) continue;
      next = record.offset + 1;
      if (!visit(record)) return false;
    }
  }
  next = header.next_offset();
  return true;
}

bool OfflineReader::is_aborted(const BatchHeader& header) const {
  if (!header.is_transactional()) return false;
  const auto producer = aborted_.find(header.producer_id);
  if (producer == aborted_.end()) return false;
  const auto txn = producer->second.lower_bound(header.base_offset);
  return txn != producer->second.end() && txn->second <= header.base_offset;
}

Result<std::optional<Offset>> find_offset_for_time(FileSystem& files, const OfflineLog& loaded,
                                                   TimestampMs timestamp) {
  // Skips segments and batches by their maximum timestamps, without decoding records.
  Offset from = loaded.log.log_start;
  for (const LoadedSegment& segment : loaded.log.segments) {
    if (segment.next_offset <= from) continue;
    if (segment.summary.largest_timestamp < timestamp) {
      from = segment.next_offset;
      continue;
    }
    ONCELOG_TRY_ASSIGN(const auto file,
                       files.open(loaded.directory.path + "/" + segment.log_file, OpenMode::kRead));
    SegmentScanner scanner(
        *file, {.end = segment.summary.size, .segment_base = segment.summary.base_offset});
    for (;;) {
      const Offset confirmed = scanner.next_offset();  // if a valid batch follows
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      from = std::max(from, confirmed);
      if (batch->header.max_timestamp >= timestamp) break;
    }
    break;
  }
  std::optional<Offset> found;
  ONCELOG_TRY(OfflineReader(files, loaded, Isolation::kLogEnd)
                  .read(from,
                        [&](const RecordView& record) {
                          if (record.timestamp >= timestamp) found = record.offset;
                          return !found;
                        })
                  .status());
  return found;
}

}  // namespace oncelog
