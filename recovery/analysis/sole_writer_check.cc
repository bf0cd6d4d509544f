// Compares the log with what oncelog recorded about it, for the fields that no CRC covers.
#include "recovery/analysis/sole_writer_check.h"

#include <algorithm>
#include <utility>

#include "storage/base/message_text.h"
#include "storage/segment/file_names.h"

namespace oncelog {

void SoleWriterCheck::found(std::string file, std::int64_t position, Offset offset,
                            std::string what) {
  if (finding_) return;
  finding_ = {
      DamageFinding::Kind::kBad, std::move(file), position, offset, kNoOffset, std::move(what)};
}

void SoleWriterCheck::add(const ScannedBatch& batch, Offset expected, Offset segment_base) {
  const std::optional<Sidecar>& sidecar = plan_.sidecar.sidecar;
  if (!plan_.options.sole_writer) return;
  const BatchHeader& header = batch.header;
  const bool is_covered = sidecar && expected < sidecar->active.offset;
  gap_.reset();
  if (plan_.is_deleted(header)) return;
  if (!is_covered) check_epoch(batch, segment_base);
  if (header.base_offset == expected) return;
  gap_ = {DamageFinding::Kind::kBad,
          file_name(FileKind::kLog, segment_base),
          batch.position,
          expected,
          kNoOffset,
          "the batch starts at offset " + std::to_string(header.base_offset) +
              ", after a gap that nothing confirms"};
  const bool is_truncating = plan_.names.awaits_sidecar;
  is_gap_recorded_ =
      is_covered || is_truncating || header.base_offset <= plan_.checkpointed.gaps_end;
  // Another release may have written the sidecar that confirms this gap.
  if (plan_.sidecar.has_unknown_version && is_gap_recorded_) return;
  if ((!sidecar || is_shortened(segment_base)) && !is_truncating && !finding_) finding_ = gap_;
}

/// If such a segment has a gap, its last batch may have been raised to the recorded last offset,
/// which hides that the later ones are missing.
bool SoleWriterCheck::is_shortened(Offset segment_base) const {
  const SidecarSegment* const recorded = recorded_summary(plan_.sidecar, segment_base);
  return recorded != nullptr &&
         plan_.segments.at(plan_.segments_up_to(segment_base) - 1).open.size < recorded->size;
}

/// A raised base offset makes the next batch seem out of order, and so pass for a torn write.
void SoleWriterCheck::on_invalid_batch(const InvalidBatch& invalid) {
  if (invalid.kind == InvalidReason::kOffsetOrder && !finding_) finding_ = gap_;
}

/// oncelog lists each gap between segments in the sidecar before it writes past it (I11).
void SoleWriterCheck::check_segments_adjoin() {
  const std::optional<Sidecar>& sidecar = plan_.sidecar.sidecar;
  if (plan_.names.awaits_sidecar) return;
  for (std::size_t i = 1; i < plan_.segments_kept; ++i) {
    const SegmentPlan& before = plan_.segments[i - 1];
    const Offset first = std::max(before.next_offset, plan_.log_start);
    const Offset next = plan_.segments[i].open.base_offset;
    if (first >= next || (sidecar && next <= sidecar->active.offset)) continue;
    if (plan_.sidecar.has_unknown_version && next <= plan_.checkpointed.gaps_end) continue;
    found(before.files.log, before.summary.size, first,
          "the log lacks " + offset_range_text(first, next - 1) + ", and no valid " +
              std::string(kSidecarFile) + " lists that gap");
  }
}

/// An epoch is saved before its first batch is written, and never starts inside a batch.
void SoleWriterCheck::check_epoch(const ScannedBatch& batch, Offset segment_base) {
  const BatchHeader& header = batch.header;
  if (header.magic != 2 || header.leader_epoch == kNoLeaderEpoch) return;
  const auto is_listed = [&](Offset offset) {
    return plan_.epochs.epoch_at(offset).value_or(header.leader_epoch) == header.leader_epoch;
  };
  if (std::exchange(last_epoch_, header.leader_epoch) <= header.leader_epoch &&
      is_listed(header.base_offset) && is_listed(header.last_offset()))
    return;
  found(file_name(FileKind::kLog, segment_base), batch.position, header.base_offset,
        "leader epoch " + std::to_string(header.leader_epoch) +
            " contradicts the previous batch or " + std::string(kLeaderEpochFile));
}

void SoleWriterCheck::check_sidecar() {
  const SidecarFindings& findings = plan_.sidecar;
  const bool differs = findings.sidecar ? findings.checkpoint == SidecarMatch::kContradicted
                                        : findings.must_be_removed;
  if (!differs && !findings.foreign_writer) return;
  found(std::string(kSidecarFile), -1, plan_.log_start,
        "the segments or the recovery point differ from what the sidecar records");
}

void SoleWriterCheck::check_log_start() {
  const Offset lowest = plan_.sidecar.sidecar ? plan_.sidecar.sidecar->log_start : 0;
  const Offset highest = std::max(lowest, plan_.checkpointed.log_start_max);
  if (plan_.log_start < lowest) {
    found({}, -1, plan_.log_start,
          std::string(kLogStartFile) + " lacks the deletion of " +
              offset_range_text(plan_.log_start, lowest - 1));
  } else if (plan_.log_start > highest) {
    found({}, -1, highest,
          "the log lacks " + offset_range_text(highest, plan_.log_start - 1) +
              ", which nothing deleted: a segment is missing, or " + std::string(kLogStartFile) +
              " is corrupt");
  }
}

void SoleWriterCheck::finish() {
  if (!plan_.options.sole_writer || plan_.report.verdict == Verdict::kDamage) return;
  check_sidecar();
  check_log_start();
  check_segments_adjoin();
  // No batch follows the last one to confirm its base offset.
  if (!finding_ && !is_gap_recorded_ && plan_.checkpointed.journal_end != plan_.log_end)
    finding_ = gap_;
  if (!finding_) return;
  plan_.report.verdict = Verdict::kDamage;
  plan_.report.damage.push_back(*finding_);
  plan_.read_only = true;
  if (plan_.options.on_damage == OnDamage::kReadOnly && plan_.segments_kept > 0) return;
  plan_.refusal = make_error(ErrorCode::kDamaged, finding_->what)
                      .at(finding_->file.empty() ? plan_.directory : plan_.path_of(finding_->file),
                          finding_->position)
                      .with_offset(finding_->first_offset);
}

}  // namespace oncelog
