// Adds new batches to the indexes, the producer state and the leader epochs of a loaded log.
#include "recovery/analysis/appended_batches.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "recovery/analysis/analyse_names.h"
#include "recovery/analysis/epoch_recovery.h"
#include "recovery/analysis/replay.h"
#include "recovery/analysis/segment_build.h"
#include "recovery/plan/segment_seek.h"

namespace oncelog {
namespace {

/// The scanner would read all the zeros of a preallocated segment to confirm its end.
Result<bool> has_written_header(File& file, const SegmentScanner& scanner) {
  BatchHeaderBytes header{};
  if (const std::span<const std::byte> bytes = scanner.buffered(); bytes.size() >= header.size()) {
    std::ranges::copy(bytes.first(header.size()), header.begin());
  } else {
    ONCELOG_TRY(file.read_at(scanner.position(), header));
  }
  return header != BatchHeaderBytes{};
}

Result<bool> extend_active_segment(const AppendedBatchHooks& hooks, Replay& replay,
                                   LoadedLog& log) {
  LoadedSegment& active = log.segments.back();
  ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file, hooks.open(active));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  ONCELOG_TRY(check_segment_size(stat, file->path()));
  SegmentScanner scanner(*file, {.begin = active.summary.size,
                                 .end = stat.size,
                                 .segment_base = active.summary.base_offset,
                                 .expected_offset = active.next_offset});
  SegmentBuild build(active.summary, std::move(active.offset_index), std::move(active.time_index),
                     {});
  std::vector<AbortedTxn> aborted;
  while (scanner.position() < stat.size) {
    ONCELOG_TRY_ASSIGN(const bool is_written, has_written_header(*file, scanner));
    if (!is_written) break;
    // The last read continues into the zero-fill, so the reads grow slowly.
    scanner.set_chunk_bytes(growing_chunk_bytes((scanner.position() - active.summary.size) / 4));
    ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
    if (!batch) break;
    const BatchHeader& header = batch->header;
    // Compaction may have emptied or removed a marker, or the base offset is corrupt.
    if (header.base_offset != build.next_offset() || header.record_count == 0) return false;
    build.add(*batch);
    hooks.on_batch(active.summary.base_offset, *batch);
    replay.add(*batch, aborted);
    if (header.leader_epoch >= 0) add_epoch(log.epochs, {header.leader_epoch, header.base_offset});
  }
  active.summary = build.summary();
  active.next_offset = log.log_end = build.next_offset();
  active.offset_index = build.take_offset_index();
  active.time_index = build.take_time_index();
  for (const AbortedTxn& txn : aborted) {
    active.txn_index->append(txn);
    add_aborted(active.summary, txn);
  }
  log.report.verdict = scanner.invalid_batch() ? Verdict::kTornTail : Verdict::kNone;
  return true;
}

void add_active_segment(const SegmentFiles& names, LoadedLog& log) {
  SegmentBuild empty(names.base_offset, {});
  LoadedSegment& segment = log.segments.emplace_back();
  segment.summary = empty.summary();
  segment.next_offset = names.base_offset;
  segment.log_file = names.log;
  segment.offset_index = empty.take_offset_index();
  segment.time_index = empty.take_time_index();
  segment.txn_index = std::make_unique<TxnIndex>(names.base_offset);
}

/// A segment keeps these indexes until the next roll, because its writer saves them later.
void release_sealed_indexes(LoadedLog& log) {
  for (LoadedSegment& sealed : std::span(log.segments).first(log.segments.size() - 1)) {
    sealed.offset_index.reset();
    sealed.time_index.reset();
  }
}

}  // namespace

Result<bool> load_appended_batches(const AppendedBatchHooks& hooks,
                                   const CheckpointedState& checkpointed,
                                   std::span<const SegmentFiles> rolled, LoadedLog& log) {
  Replay replay({.producers = {}, .high_watermark = checkpointed.high_watermark.value_or(0)});
  replay.state() = std::move(log.producers);
  if (!rolled.empty()) release_sealed_indexes(log);
  for (;; rolled = rolled.subspan(1)) {
    ONCELOG_TRY_ASSIGN(const bool is_extended, extend_active_segment(hooks, replay, log));
    if (!is_extended) return false;
    if (rolled.empty()) break;
    const SegmentFiles& next = rolled.front();
    if (log.report.verdict != Verdict::kNone || next.base_offset != log.log_end ||
        next.is_mid_swap())
      return false;
    add_active_segment(next, log);
  }
  log.producers = replay.take_state();
  log.last_stable_floor = log.producers.txns().last_stable(log.log_start, log.log_end);
  log.recovery_point = checkpointed.clean ? log.log_end : checkpointed.recovery_point.value_or(0);
  return std::max(checkpointed.recovery_point, checkpointed.journal_end).value_or(0) <= log.log_end;
}

}  // namespace oncelog
