// Compares the log with what oncelog recorded about it, for the fields that no CRC covers.
#include "recovery/analysis/sole_writer_check.h"

#include <algorithm>
#include <utility>

#include "storage/base/message_text.h"
#include "storage/base/mutant.h"
#include "storage/segment/file_names.h"

namespace oncelog {

void SoleWriterCheck::found(std::string file, std::int64_t position, Offset offset,
                            std::string what) {
  if (finding_) return;
  finding_ = {
      DamageFinding::Kind::kBad, std::move(file), position, offset, kNoOffset, std::move(what)};
}

void SoleWriterCheck::add(const ScannedBatch& batch, Offset expected,
                          const SidecarSegment& scanned) {
  const std::optional<Sidecar>& sidecar = plan_.sidecar.sidecar;
  if (!plan_.options.sole_writer || !sidecar) return;
  if (expected < sidecar->active.offset) return check_headers(scanned);
  check_epoch(batch, scanned.base_offset);
  gap_.reset();
  if (batch.header.base_offset == expected) return;
  gap_ = {DamageFinding::Kind::kBad,
          file_name(FileKind::kLog, scanned.base_offset),
          batch.position,
          expected,
          kNoOffset,
          "the batch starts at offset " + std::to_string(batch.header.base_offset) +
              ", after a gap that nothing confirms"};
  if (!plan_.options.is_compacted && !finding_) finding_ = gap_;
}

/// A full scan would otherwise replace the hash that shows the change.
void SoleWriterCheck::check_headers(const SidecarSegment& scanned) {
  if (!plan_.sidecar.sidecar) return;
  const Sidecar& sidecar = *plan_.sidecar.sidecar;
  const auto sealed = std::ranges::lower_bound(sidecar.sealed, scanned.base_offset, {},
                                               &SidecarSegment::base_offset);
  const SidecarSegment& listed = sealed == sidecar.sealed.end() ? sidecar.active.segment : *sealed;
  if (listed.base_offset != scanned.base_offset || listed.size != scanned.size ||
      listed.headers_hash == scanned.headers_hash)
    return;
  found(file_name(FileKind::kLog, listed.base_offset), 0, listed.base_offset,
        "a batch's offset or leader epoch changed after it was written");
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
  if (!findings.foreign_writer && (findings.sidecar || !findings.must_be_removed)) return;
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
  } else if (plan_.log_start > highest && !ONCELOG_MUTANT(kLogStartTrusted)) {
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
  // In a compacted log, the next batch or the journal confirms a gap.
  if (!finding_ && plan_.checkpointed.journal_end != plan_.log_end) finding_ = gap_;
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
