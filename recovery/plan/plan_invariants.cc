// Asserts the invariants of a recovery plan.
#include "recovery/plan/plan_invariants.h"

#include <set>
#include <string_view>

#include "storage/base/assert.h"

namespace oncelog {
namespace {

void assert_segment_list(const RecoveryPlan& plan) {
  ONCELOG_ASSERT(plan.segments_kept <= plan.segments.size());
  const std::set<std::string_view> removed(plan.names.removals.begin(), plan.names.removals.end());
  Offset previous_base = kNoOffset;
  for (const SegmentPlan& segment : plan.segments) {
    ONCELOG_ASSERT(segment.open.base_offset > previous_base);
    ONCELOG_ASSERT(
        !removed.contains(segment.split_from.empty() ? segment.files.log : segment.split_from));
    previous_base = segment.open.base_offset;
  }
}

/// The pieces cover every byte of the original.
void assert_split(const SplitPlan& split) {
  ONCELOG_ASSERT(split.pieces.size() >= 2);
  ONCELOG_ASSERT(split.pieces.front().position == 0);
  ONCELOG_ASSERT(split.pieces.back().position < split.size);
  for (std::size_t i = 1; i < split.pieces.size(); ++i) {
    ONCELOG_ASSERT(split.pieces[i].position >= split.pieces[i - 1].position);
    ONCELOG_ASSERT(split.pieces[i].base_offset > split.pieces[i - 1].base_offset);
  }
}

/// A truncation starts after the last valid batch and preserves anything that was durable.
void assert_truncation(const RecoveryPlan& plan, const TruncationPlan& truncation) {
  ONCELOG_ASSERT(truncation.segment < plan.segments.size());
  ONCELOG_ASSERT(plan.segments_kept <= truncation.segment + 1);
  const SegmentPlan& segment = plan.segments[truncation.segment];
  ONCELOG_ASSERT(truncation.position == segment.summary.size);
  ONCELOG_ASSERT(truncation.position <= segment.open.size);
  ONCELOG_ASSERT(truncation.keep_bytes || plan.report.verdict != Verdict::kHoledTail);
  ONCELOG_ASSERT(truncation.keep_bytes || segment.next_offset >= plan.report.durable_floor);
}

void assert_segment_changes(const RecoveryPlan& plan, std::size_t i) {
  const SegmentPlan& segment = plan.segments[i];
  if (i >= plan.segments_kept) {
    const bool in_tail = plan.truncation && i > plan.truncation->segment;
    ONCELOG_ASSERT(in_tail || segment.summary.last_batch_position < 0 || plan.sets_aside(i));
    return;
  }
  ONCELOG_ASSERT(segment.zero_tail_bytes == 0 ||
                 segment.summary.size + segment.zero_tail_bytes == segment.open.size);
  ONCELOG_ASSERT(!segment.write_offset_index || segment.offset_index != nullptr);
  ONCELOG_ASSERT(!segment.write_time_index || segment.time_index != nullptr);
  ONCELOG_ASSERT(!segment.write_txn_index || segment.txn_index != nullptr);
}

/// No file that is kept claims offsets past the log end.
void assert_log_end(const RecoveryPlan& plan) {
  ONCELOG_ASSERT(plan.log_start <= plan.log_end);
  ONCELOG_ASSERT(plan.segments_kept == 0 ||
                 plan.segments[plan.segments_kept - 1].next_offset == plan.log_end);
  ONCELOG_ASSERT(plan.lowers_floor || plan.log_end >= plan.report.durable_floor);
  ONCELOG_ASSERT(!plan.lowers_floor || plan.options.on_damage == OnDamage::kCut);
  ONCELOG_ASSERT(plan.snapshots.empty() || plan.snapshots.back() <= plan.log_end);
  const std::optional<Sidecar>& sidecar = plan.sidecar.sidecar;
  ONCELOG_ASSERT(!sidecar || plan.removes_sidecar || sidecar->active.offset <= plan.log_end);
}

}  // namespace

void assert_plan_invariants(const RecoveryPlan& plan) {
  ONCELOG_ASSERT(!plan.refusal);
  assert_segment_list(plan);
  for (const SplitPlan& split : plan.splits)
    assert_split(split);
  if (plan.read_only) return;  // nothing below is applied
  if (plan.truncation) assert_truncation(plan, *plan.truncation);
  for (std::size_t i = 0; i < plan.segments.size(); ++i)
    assert_segment_changes(plan, i);
  assert_log_end(plan);
  ONCELOG_ASSERT(!plan.write_topic_id || plan.topic_id.has_value());
}

}  // namespace oncelog
