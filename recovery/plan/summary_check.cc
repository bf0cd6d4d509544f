// Verifies the segments for which the analysis has derived another header chain.
#include "recovery/plan/summary_check.h"

#include <cstddef>
#include <optional>

#include "recovery/plan/plan.h"
#include "recovery/plan/verified_reader.h"

namespace oncelog {

Status check_unsaved_summaries(const RecoveryPlan& plan,
                               std::span<const SidecarSegment> summaries) {
  if (plan.refusal) return *plan.refusal;
  const std::optional<Sidecar>& stored = plan.sidecar.sidecar;
  for (const SidecarSegment& summary : summaries) {
    // The stored summary is the newer one if a compaction failed during its swap.
    if (stored && summary.base_offset < stored->active.segment.base_offset) continue;
    const std::size_t count = plan.segments_up_to(summary.base_offset);
    if (count == 0) continue;
    const SegmentPlan& segment = plan.segments[count - 1];
    if (segment.open.base_offset == summary.base_offset &&
        segment.summary.headers_hash != summary.headers_hash)
      ONCELOG_TRY(VerifiedReader(*segment.open.log, summary).finish());
  }
  return {};
}

}  // namespace oncelog
