// Reads batches from segment files and applies the isolation level.
#include "txn/offline/offline_reader.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "recovery/analysis/replay.h"
#include "recovery/inspect/committed_loss.h"
#include "recovery/plan/segment_seek.h"
#include "storage/base/endian.h"
#include "txn/log/read/batch_locator.h"

namespace oncelog {
namespace {

/// The scanner notices a raised base offset only at the next batch, which a reader may not reach.
/// `buffered` has the bytes after the batch that were already read.
Status check_not_displaced(File& file, const LoadedSegment& segment, const ScannedBatch& batch,
                           Offset expected, std::span<const std::byte> buffered) {
  if (batch.header.base_offset == expected) return {};
  Offset successor = segment.next_offset;
  if (buffered.size() >= sizeof(Offset)) {
    successor = load_be<Offset>(buffered, 0);
  } else if (batch.end() < segment.summary.size) {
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

}  // namespace

Offset visible_end(const PartitionOffsets& offsets, Isolation isolation) {
  if (reads_to_log_end(isolation)) return offsets.log_end;
  return isolation == Isolation::kReadCommitted ? offsets.last_stable : offsets.high_watermark;
}

OfflineReader::OfflineReader(FileSystem& files, const OfflineLog& loaded, Isolation isolation)
    : BatchSource(loaded.log.log_start, visible_end(loaded.offsets, isolation)),
      files_(files),
      loaded_(loaded),
      isolation_(isolation) {}

Result<Offset> OfflineReader::scan(Offset from, Offset to, const VisitBatch& visit) {
  if (from > loaded_.log.log_end) ONCELOG_TRY(check_nothing_lost(from));
  ONCELOG_TRY(check_offset_in_log(loaded_, from));
  if (from >= to) return from;
  if (from >= end()) {
    ONCELOG_TRY(check_nothing_lost(from, to));
    return from;
  }
  ONCELOG_TRY(load_aborted(from));
  Scan scan{from, std::min(to, end())};
  bool withheld = false;
  for (const LoadedSegment& segment : loaded_.log.segments) {
    if (segment.next_offset <= scan.next) continue;
    if (segment.summary.base_offset >= scan.end) break;
    if (scan.next < segment.summary.base_offset)
      ONCELOG_TRY(check_nothing_lost(scan.next, segment.summary.base_offset));
    ONCELOG_TRY_ASSIGN(const Stop stop, read_segment(segment, scan, visit));
    if (stop == Stop::kVisitor) return scan.next;
    withheld = stop == Stop::kBound;
    if (stop != Stop::kSegmentEnd) break;
  }
  ONCELOG_TRY(check_nothing_lost(scan.next, to));
  return withheld ? scan.next : std::max(scan.next, scan.end);
}

/// A backward search scans a segment several times, but needs its transactions only once.
Status OfflineReader::load_aborted(Offset from) {
  if (isolation_ != Isolation::kReadCommitted || from >= aborted_from_) return {};
  ONCELOG_TRY_ASSIGN(const auto aborted, aborted_transactions(files_, loaded_, from));
  for (const AbortedTxnInfo& txn : aborted)
    aborted_[txn.producer_id][txn.last_offset] = txn.first_offset;
  const auto first = std::ranges::find_if(
      loaded_.log.segments, [from](const LoadedSegment& one) { return one.next_offset > from; });
  aborted_from_ = from;
  if (first != loaded_.log.segments.end())
    aborted_from_ = std::min(from, first->summary.base_offset);
  return {};
}

/// Fails with kDamaged if durable records in [`next`, `to`) are missing. Except for kLogEnd, it
/// ignores losses at or above a known high watermark, which no consumer has seen. `end()` cannot
/// serve as that limit, because losing the end of the log lowers it too.
Status OfflineReader::check_nothing_lost(Offset next, Offset to) const {
  for (const DamageFinding& finding : loaded_.log.report.damage) {
    if (finding.first_offset >= to) continue;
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

Result<OfflineReader::Stop> OfflineReader::read_segment(const LoadedSegment& segment, Scan& scan,
                                                        const VisitBatch& visit) {
  const std::string path = loaded_.directory.path + "/" + segment.log_file;
  ONCELOG_TRY_ASSIGN(const auto stored, files_.open(path, OpenMode::kRead));
  const std::shared_ptr<File> file = with_batch_cache(stored, loaded_.appended, segment.summary);
  ScanOptions options;
  options.segment_base = segment.summary.base_offset;
  options.begin = find_position(files_, indexed_segment(*file, segment), {scan.next});
  options.end = segment.summary.size;
  SegmentScanner scanner(*file, options);
  // A read from the cache costs one check of the segment, whatever its size.
  const bool is_cached = !loaded_.appended.find(options.segment_base, options.begin).empty();
  while (true) {
    const Offset expected = scanner.next_offset();
    if (!is_cached) scanner.set_chunk_bytes(growing_chunk_bytes(scan.bytes));
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    const BatchHeader& header = batch->header;
    scan.bytes += header.size_bytes();
    if (header.last_offset() < scan.next) continue;
    if (header.base_offset < loaded_.previous_end &&
        !loaded_.appended.find(options.segment_base, batch->position).empty())
      ONCELOG_TRY(confirm_cached_batch(*stored, batch->position, batch->bytes));
    if (expected < scan.end)
      ONCELOG_TRY(check_not_displaced(*file, segment, *batch, expected, scanner.buffered()));
    if (header.base_offset >= scan.end) return Stop::kScanEnd;
    // A batch that extends past the end for the isolation level is withheld as a whole.
    if (header.next_offset() > end()) return Stop::kBound;
    const bool is_visible = !header.is_control() && !is_aborted(header);
    if (is_visible) ONCELOG_TRY(confirm_commit(header, scan));
    scan.next = header.next_offset();
    ONCELOG_TRY_ASSIGN(const bool more, visit({header, batch->bytes, is_visible}));
    if (!more) return Stop::kVisitor;
    if (scan.next >= scan.end && scan.end < end()) return Stop::kScanEnd;
  }
  // It was truncated, even if the same batches have been appended again.
  if (scanner.end() < segment.summary.size) return segment_changed(path);
  const auto& invalid = scanner.invalid_batch();
  if (!invalid || invalid->expected_offset >= scan.end) return Stop::kSegmentEnd;
  // Part of it may be a truncated batch from the cache. A new load has none, and finds corruption.
  if (loaded_.appended.next_position(options.segment_base, -1) != INT64_MAX)
    return segment_changed(path);
  return make_error(ErrorCode::kDamaged, invalid->what)
      .at(path, invalid->position)
      .with_offset(invalid->expected_offset);
}

/// The load has skipped the segments without a transaction index, but one may have lost that file.
/// So before a transaction's batch is returned from there, this reads ahead to its marker.
Status OfflineReader::confirm_commit(const BatchHeader& header, Scan& scan) const {
  const Offset trusted_end = loaded_.log.report.trusted_end;
  if (header.base_offset >= trusted_end || !header.is_transactional() ||
      isolation_ != Isolation::kReadCommitted)
    return {};
  if (!scan.ahead) {
    ONCELOG_TRY_ASSIGN(
        LogWalk walk,
        start_walk(files_, loaded_.log, {.from = header.base_offset, .chunk_bytes = 64 << 10}));
    scan.ahead.emplace(std::move(walk));
  }
  const auto is_confirmed = [&] {
    const auto open = scan.unconfirmed.find(header.producer_id);
    return scan.ahead_end > header.base_offset &&
           (open == scan.unconfirmed.end() || open->second > header.base_offset);
  };
  while (scan.ahead_end < trusted_end && !is_confirmed()) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scan.ahead->next());
    if (const auto& invalid = scan.ahead->invalid_batch()) {
      return make_error(ErrorCode::kDamaged, invalid->what)
          .at(scan.ahead->file().path, invalid->position)
          .with_offset(invalid->expected_offset);
    }
    scan.ahead_end = batch ? batch->header.next_offset() : trusted_end;
    if (batch) ONCELOG_TRY(pass_ahead(*batch, scan.ahead->file().path, scan));
  }
  return {};
}

Status OfflineReader::pass_ahead(const ScannedBatch& batch, const std::string& path,
                                 Scan& scan) const {
  const BatchHeader& header = batch.header;
  if (!header.is_transactional()) return {};
  if (!header.is_control()) {
    if (header.record_count > 0 && !is_aborted(header))
      scan.unconfirmed.try_emplace(header.producer_id, header.base_offset);
    return {};
  }
  if (scan.unconfirmed.erase(header.producer_id) == 0) return {};
  const Result<std::optional<EndTxnMarker>> marker = marker_of(batch);
  if (!marker.ok() || !*marker || (*marker)->type != ControlType::kAbort) return {};
  return make_error(ErrorCode::kDamaged,
                    "the segment's .txnindex is missing or empty, and lacks this abort of "
                    "producer " +
                        std::to_string(header.producer_id) +
                        "; `oncelog recover` rebuilds the file")
      .at(path, batch.position)
      .with_offset(header.base_offset);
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
    // A time index lacks the timestamps of a corrupt range, which may hold the record.
    const SeekTarget target{from, loaded.log.report.damage.empty() ? timestamp : kNoTimestamp};
    const std::int64_t begin = find_position(files, indexed_segment(*file, segment), target);
    SegmentScanner scanner(
        *file,
        {.begin = begin, .end = segment.summary.size, .segment_base = segment.summary.base_offset});
    for (;;) {
      scanner.set_chunk_bytes(growing_chunk_bytes(scanner.position() - begin));
      const Offset confirmed = scanner.next_offset();  // if a valid batch follows
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) break;
      from = std::max(from, confirmed);
      if (batch->header.max_timestamp >= timestamp) break;
    }
    break;
  }
  std::optional<Offset> found;
  OfflineReader reader(files, loaded, Isolation::kLogEnd);
  ONCELOG_TRY(read_selected(reader, {from}, [&](const RecordView& record) {
    if (record.timestamp >= timestamp) found = record.offset;
    return !found;
  }));
  return found;
}

}  // namespace oncelog
