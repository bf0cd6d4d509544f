// Summarizes a sealed segment from its indexes and its last batch headers.
#include "recovery/analysis/trusted_segments.h"

#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>

#include "recovery/analysis/segment_build.h"
#include "recovery/plan/segment_seek.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

enum class ScanDepth : std::uint8_t { kHeaders, kCrcs };

/// Scans up to `size`, from close before `offset`.
SegmentScanner scan_near(FileSystem& files, const SegmentPlan& segment, std::int64_t size,
                         Offset offset, ScanDepth depth) {
  File& log = *segment.open.log;
  const Offset base = segment.open.base_offset;
  return {log,
          {.begin = find_position(files, {log, base, size, segment.offset_index.get()}, {offset}),
           .end = size,
           .segment_base = base,
           .headers_only = depth == ScanDepth::kHeaders,
           .chunk_bytes = 8 << 10}};
}

Result<bool> has_files_to_trust(FileSystem& files, const RecoveryPlan& plan,
                                const SegmentFiles& names) {
  if (names.offset_index.empty() || names.time_index.empty() || names.is_mid_swap()) return false;
  if (names.txn_index.empty()) return true;
  ONCELOG_TRY_ASSIGN(const FileStat aborts, files.stat(plan.path_of(names.txn_index)));
  return aborts.size == 0;
}

/// Nothing if the segment must be scanned. `end` is the next segment's base offset.
Result<std::optional<SidecarSegment>> summarize_by_tail(FileSystem& files, const RecoveryPlan& plan,
                                                        const SegmentPlan& segment, Offset end) {
  const std::optional<SidecarSegment> none;
  const OpenSegment& open = segment.open;
  SegmentScanner scanner = scan_near(files, segment, open.size, end, ScanDepth::kHeaders);
  SegmentBuild tail(open.base_offset, {});
  LeaderEpoch last_epoch = kNoLeaderEpoch;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) break;
    tail.add(*batch);
    last_epoch = batch->header.leader_epoch;
  }
  SidecarSegment summary = tail.summary();
  if (summary.size != open.size || tail.next_offset() > end) return none;
  if (tail.next_offset() < end && read_cleaner_checkpoint(files, plan.directory).value_or(0) < end)
    return none;
  const Offset last = std::max(summary.last_offset, plan.checkpointed.log_start.value_or(0));
  if (last_epoch > plan.epochs.epoch_at(last).value_or(kNoLeaderEpoch)) return none;
  const TimeIndexEntry largest = find_time_entry(files, {*open.log, open.base_offset, open.size},
                                                 std::numeric_limits<TimestampMs>::max())
                                     .value_or(TimeIndexEntry{kNoTimestamp, kNoOffset});
  if (largest.timestamp < summary.largest_timestamp || largest.offset > summary.last_offset)
    return none;
  summary.largest_timestamp = largest.timestamp;
  summary.largest_timestamp_offset = largest.offset;
  summary.first_batch_timestamp = kNoTimestamp;
  summary.headers_hash = {};
  return std::optional(summary);
}

Result<Offset> find_first_batch(FileSystem& files, const RecoveryPlan& plan,
                                const OngoingTxn& txn) {
  for (const SegmentPlan& segment : std::span(plan.segments).first(plan.segments_kept)) {
    if (segment.next_offset <= txn.first_offset) continue;
    // Only its CRC shows that a batch has lost the transaction's producer id.
    SegmentScanner scanner =
        scan_near(files, segment, segment.summary.size, txn.first_offset, ScanDepth::kCrcs);
    for (;;) {
      ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
      if (!batch) break;
      const BatchHeader& header = batch->header;
      if (header.producer_id == txn.producer_id && header.is_transactional() &&
          !header.is_control() && header.last_offset() >= txn.first_offset)
        return header.base_offset;
    }
    // The corrupt range may hold the batch, so the transaction stays open.
    if (scanner.position() < segment.summary.size) return txn.first_offset;
  }
  return kNoOffset;
}

}  // namespace

bool may_trust_segments(const RecoveryPlan& plan) {
  const SidecarFindings& found = plan.sidecar;
  const bool is_left_behind =
      found.foreign_writer && !found.covers && found.checkpoint != SidecarMatch::kContradicted;
  return plan.options.trusts_sealed_segments && (!found.sidecar || is_left_behind);
}

Result<std::vector<SidecarSegment>> summarize_trusted_segments(FileSystem& files,
                                                               const RecoveryPlan& plan,
                                                               std::size_t first) {
  const Offset trusted_end =
      std::min(plan.checkpointed.recovery_point.value_or(0),
               plan.state_snapshots.empty() ? 0 : plan.state_snapshots.back());
  std::vector<SidecarSegment> run;
  for (std::size_t i = first; i + 1 < plan.segments.size(); ++i) {
    const Offset end = plan.segments[i + 1].open.base_offset;
    if (end > trusted_end) break;
    ONCELOG_TRY_ASSIGN(const bool has_files,
                       has_files_to_trust(files, plan, plan.segments[i].files));
    if (!has_files) break;
    ONCELOG_TRY_ASSIGN(const auto summary, summarize_by_tail(files, plan, plan.segments[i], end));
    if (!summary) break;
    run.push_back(*summary);
  }
  return run;
}

Status find_first_batches(FileSystem& files, const RecoveryPlan& plan, std::span<OngoingTxn> txns) {
  for (OngoingTxn& txn : txns) {
    ONCELOG_TRY_ASSIGN(txn.first_offset, find_first_batch(files, plan, txn));
  }
  return {};
}

/// A transaction index can legally differ from the replayed one if records were removed, which only
/// the skipped batches show. Above the recovery point, a difference is the normal result of a crash
/// or of a running broker, and the replayed index is right.
bool needs_full_scan(const LoadedLog& log) {
  const RecoveryReport& report = log.report;
  if (report.trusted_end == 0) return false;
  const auto has_doubtful_aborts = [&](const LoadedSegment& segment) {
    const SidecarSegment& summary = segment.summary;
    const bool may_lack_records =
        (&segment != &log.segments.back() && segment.next_offset <= log.recovery_point) ||
        (summary.aborted_count > 0 && summary.aborted_from < log.log_start);
    return may_lack_records &&
           std::ranges::count(report.rebuilt, file_name(FileKind::kTxnIndex, summary.base_offset)) >
               0;
  };
  return !report.damage.empty() || std::ranges::any_of(log.segments, has_doubtful_aborts);
}

}  // namespace oncelog
