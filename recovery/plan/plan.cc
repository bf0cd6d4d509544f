// Queries on a recovery plan.
#include "recovery/plan/plan.h"

#include <algorithm>

#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

using OffsetRun = std::pair<Offset, Offset>;

Result<std::vector<OffsetRun>> read_offset_runs(const OpenSegment& segment) {
  SegmentScanner scanner(
      *segment.log,
      {.segment_base = segment.base_offset, .headers_only = true, .chunk_bytes = 64 << 10});
  std::vector<OffsetRun> runs;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) return runs;
    const Offset first = batch->header.base_offset;
    if (runs.empty() || runs.back().second + 1 != first) runs.emplace_back(first, first);
    runs.back().second = batch->header.last_offset();
  }
}

}  // namespace

bool RecoveryPlan::is_state_snapshot(Offset offset) const {
  return std::binary_search(state_snapshots.begin(), state_snapshots.end(), offset);
}

std::size_t RecoveryPlan::segments_up_to(Offset offset) const {
  const auto above = std::partition_point(
      segments.begin(), segments.end(),
      [offset](const SegmentPlan& segment) { return segment.open.base_offset <= offset; });
  return static_cast<std::size_t>(above - segments.begin());
}

bool RecoveryPlan::sets_aside(std::size_t i) const {
  if (segments[i].open.size == 0) return false;
  // The log start comes from a file without a checksum, which must not be able to erase a log.
  return (truncation && truncation->keep_bytes) ||
         (reset_to_log_start && segments[i].summary.last_batch_position >= 0);
}

bool RecoveryPlan::may_lack_unsynced_tail(bool is_written_replica) const {
  if (checkpointed.clean || sidecar.foreign_writer) return false;
  // A writer removes a holed tail when it opens the log, so this one is probably corruption.
  if (checkpointed.in_use && report.verdict == Verdict::kHoledTail) return false;
  return sidecar.sidecar ? sidecar.window_bytes() == kUnsyncedUnlimited : is_written_replica;
}

Result<bool> RecoveryPlan::is_covered_by_a_batch(Offset offset) const {
  const std::size_t count = segments_up_to(offset);
  if (count == 0 || offset < deleted_below) return false;
  const SegmentPlan& holder = segments[count - 1];
  if (!holder.offset_runs) {
    ONCELOG_TRY_ASSIGN(holder.offset_runs, read_offset_runs(holder.open));
  }
  const auto run = std::ranges::lower_bound(*holder.offset_runs, offset, {}, &OffsetRun::second);
  return run != holder.offset_runs->end() && run->first <= offset;
}

}  // namespace oncelog
