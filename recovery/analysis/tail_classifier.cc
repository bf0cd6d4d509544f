// Classifies the end of a run of valid batches and plans what follows from it.
#include "recovery/analysis/tail_classifier.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "recovery/analysis/analyse_names.h"
#include "recovery/plan/deleted_gap.h"
#include "recovery/plan/intact_batch.h"
#include "recovery/plan/verdict.h"
#include "storage/base/assert.h"

namespace oncelog {
namespace {

constexpr std::size_t kFirstBatchBytes = 16 << 10;  // a larger one takes a second read

}  // namespace

/// Computes D and W. A later segment proves the earlier ones durable only if oncelog wrote the log
/// with a bounded window. Otherwise a segment may be started before its predecessor is synced.
Status TailClassifier::set_floor() {
  window_bytes_ = plan_.sidecar.window_bytes();
  floor_ = std::max({plan_.checkpointed.recovery_point.value_or(0), plan_.sidecar.floor(),
                     plan_.checkpointed.journal_end.value_or(0)});
  if (plan_.checkpointed.protects_high_watermark)
    floor_ = std::max(floor_, plan_.checkpointed.high_watermark.value_or(0));
  if (plan_.sidecar.sidecar && !plan_.sidecar.foreign_writer && window_bytes_ >= 0) {
    for (std::size_t i = plan_.segments.size(); i-- > 1;) {
      const OpenSegment& segment = plan_.segments[i].open;
      ScanOptions options;
      options.segment_base = segment.base_offset;
      options.chunk_bytes = kFirstBatchBytes;
      SegmentScanner scanner(*segment.log, options);
      ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
      if (!batch) continue;
      floor_ = std::max(floor_, segment.base_offset);
      break;
    }
  }
  plan_.report.durable_floor = floor_;
  return {};
}

void TailClassifier::add(const BatchHeader& header, Offset expected) {
  close_hole(header.base_offset);
  if (header.base_offset > expected ||
      (header.magic == 2 && header.record_count <= header.last_offset_delta)) {
    compacted_ = true;
  }
}

/// Whether the sidecar lists missing batches in this segment or before the next one, or would have
/// listed the gap. After another writer this proves nothing, because it may have compacted or
/// truncated the log.
bool TailClassifier::loss_is_known(std::size_t i, Offset next_offset) const {
  const SidecarFindings& findings = plan_.sidecar;
  if (!findings.sidecar || findings.foreign_writer || i + 1 >= plan_.segments.size()) return false;
  const Offset base = plan_.segments[i].open.base_offset;
  const Offset successor = plan_.segments[i + 1].open.base_offset;
  // Segments below the log start are deleted in any order, so one can reappear after a crash
  // without its successor.
  const Offset from = std::max(next_offset, plan_.checkpointed.log_start.value_or(0));
  // oncelog lists a segment that starts after a gap before writing to it (I11), so a gap above the
  // sidecar's end means lost batches. Below the recovery point, an undetected Kafka broker may have
  // compacted the log, unless a snapshot shows that a segment began where the gap does.
  const bool segment_began =
      base != next_offset && std::ranges::binary_search(plan_.names.snapshots, next_offset);
  const Offset accounted_end =
      std::max(findings.sidecar->active.offset,
               segment_began ? 0 : plan_.checkpointed.recovery_point.value_or(0));
  const auto following = plan_.segments.begin() + static_cast<std::ptrdiff_t>(i) + 1;
  const auto has_data = [](const SegmentPlan& later) { return later.open.size > 0; };
  if (successor > std::max(from, accounted_end) &&
      std::any_of(following, plan_.segments.end(), has_data)) {
    return true;
  }
  const auto lost = [&](const SidecarSegment& listed) {
    return listed.base_offset >= base && listed.base_offset < successor &&
           listed.last_offset >= from;
  };
  const auto listed_from = [&](Offset offset) {
    return std::ranges::lower_bound(findings.sidecar->sealed, offset, {},
                                    &SidecarSegment::base_offset);
  };
  return std::any_of(listed_from(base), listed_from(successor), lost) ||
         lost(findings.sidecar->active.segment);
}

Result<TailClassifier::Resume> TailClassifier::classify_chain_end(std::size_t i,
                                                                  const SegmentScanner& scanner,
                                                                  LeaderEpoch epoch_min) {
  SegmentPlan& segment = plan_.segments[i];
  const bool last = i + 1 == plan_.segments.size();
  ChainEndEvidence evidence;
  evidence.zeros_follow =
      scanner.invalid_batch() && scanner.invalid_batch()->kind == InvalidReason::kZeros;
  evidence.garbage_follows = scanner.invalid_batch() && !evidence.zeros_follow;
  evidence.last_segment = last;
  evidence.loss_is_known = loss_is_known(i, scanner.next_offset());
  const Offset successor = last ? kNoOffset : plan_.segments[i + 1].open.base_offset;
  evidence.successor_continues = successor == scanner.next_offset();
  const ChainEnd end = chain_end_of(evidence);
  if (end == ChainEnd::kInvalidBatch) return classify_invalid_batch(i, scanner, epoch_min);
  if (evidence.zeros_follow) {
    segment.zero_tail_bytes = segment.open.size - scanner.position();
    plan_.report.notes.push_back(
        segment.files.log + ": " + std::to_string(segment.zero_tail_bytes) +
        " zero bytes after the last batch at byte " + std::to_string(scanner.position()));
  }
  if (end == ChainEnd::kGap) {
    plan_.report.gaps.push_back({scanner.next_offset(), successor - 1});
    // The next recovery would not know that another writer left the gap, and would report a loss.
    const SidecarFindings& findings = plan_.sidecar;
    if (findings.foreign_writer && findings.sidecar &&
        successor > findings.sidecar->active.offset) {
      plan_.sidecar.must_be_removed = true;
    }
    if (is_deleted_gap(scanner.next_offset(), successor,
                       plan_.checkpointed.log_start.value_or(0))) {
      plan_.deleted_below = successor;
      return Resume{Next::kAfterDeletedGap, 0};
    }
  }
  return Resume{};
}

Result<TailClassifier::Resume> TailClassifier::classify_invalid_batch(std::size_t i,
                                                                      const SegmentScanner& scanner,
                                                                      LeaderEpoch epoch_min) {
  const SegmentPlan& segment = plan_.segments[i];
  InvalidBatch invalid;
  if (scanner.invalid_batch()) {
    invalid = *scanner.invalid_batch();
  } else {
    invalid = {InvalidReason::kZeros, scanner.position(), scanner.next_offset(),
               "batches are missing according to the sidecar"};
  }
  if (opened_.size() != plan_.segments.size()) opened_ = opened_segments(plan_);
  const auto rest = std::span(opened_).subspan(i);
  TailQuery query;
  query.invalid = invalid;
  query.leader_epoch_min = epoch_min;
  query.window_bytes = window_bytes_;
  ONCELOG_TRY_ASSIGN(const TailProbe probe, probe_tail(rest, query));
  VerdictEvidence evidence;
  evidence.end = ChainEnd::kInvalidBatch;
  evidence.below_floor = invalid.expected_offset < floor_;
  evidence.valid_follows = probe.valid;
  evidence.within_window = probe.within_window;
  const VerdictRule& rule = rule_for(evidence);
  RecoveryReport& report = plan_.report;
  const std::string where = segment.files.log + " at byte " + std::to_string(invalid.position) +
                            ", offset " + std::to_string(invalid.expected_offset);
  switch (rule.outcome) {
    case RuleOutcome::kTorn:
    case RuleOutcome::kHoled: {
      const bool holed = rule.outcome == RuleOutcome::kHoled;
      if (report.verdict != Verdict::kDamage) {
        report.verdict = verdict_of(rule.outcome);
        report.rule = rule.label;
      }
      report.notes.push_back(std::string(holed ? "holed" : "torn") + " tail: " + where + ": " +
                             invalid.what);
      if (holed && plan_.options.on_holed_tail == OnHoledTail::kFail &&
          mode_ == AnalysisMode::kRecover) {
        plan_.refusal = make_error(ErrorCode::kDamaged, "holed tail: " + invalid.what)
                            .at(plan_.path_of(segment.files.log), invalid.position)
                            .with_offset(invalid.expected_offset);
      }
      bool keep_bytes = holed;
      if (!keep_bytes) {
        ONCELOG_TRY_ASSIGN(keep_bytes, may_hold_intact_batch(rest, invalid.position));
      }
      plan_truncation(i, invalid, keep_bytes);
      return Resume{Next::kStop, 0};
    }
    case RuleOutcome::kSound:
    case RuleOutcome::kDamageBad:
    case RuleOutcome::kDamageShort:
      break;
  }
  return on_damage(i, invalid, probe, rule.label);
}

Result<TailClassifier::Resume> TailClassifier::on_changed_header(std::size_t i,
                                                                 const SegmentFault& fault) {
  const Error& error = fault.error;
  return on_corrupt_header(i, {fault.reason, error.position, error.offset, error.message}, {});
}

Result<TailClassifier::Resume> TailClassifier::on_raised_offset(std::size_t i,
                                                                const RaisedOffset& raised) {
  return on_corrupt_header(i, raised.invalid, {.resume_position = raised.resume_position});
}

Result<TailClassifier::Resume> TailClassifier::on_corrupt_header(std::size_t i,
                                                                 const InvalidBatch& invalid,
                                                                 const TailProbe& probe) {
  const VerdictEvidence evidence{ChainEnd::kInvalidBatch, true, false, false};
  Result<Resume> resume = on_damage(i, invalid, probe, rule_for(evidence).label);
  if (plan_.truncation) plan_.truncation->looks_valid = true;
  return resume;
}

Result<TailClassifier::Resume> TailClassifier::on_damage(std::size_t i, const InvalidBatch& invalid,
                                                         const TailProbe& probe, char rule) {
  const SegmentPlan& segment = plan_.segments[i];
  RecoveryReport& report = plan_.report;
  if (report.verdict != Verdict::kDamage) report.rule = rule;
  report.verdict = Verdict::kDamage;
  DamageFinding finding;
  finding.file = segment.files.log;
  finding.position = invalid.position;
  finding.first_offset = invalid.expected_offset;
  finding.what = invalid.what;
  report.damage.push_back(finding);
  const Error error = make_error(ErrorCode::kDamaged, invalid.what)
                          .at(plan_.path_of(segment.files.log), invalid.position)
                          .with_offset(invalid.expected_offset);
  if (mode_ == AnalysisMode::kRecover && plan_.options.on_damage == OnDamage::kCut) {
    plan_.lowers_floor = invalid.expected_offset < floor_;
    plan_truncation(i, invalid, true);
    return Resume{Next::kStop, 0};
  }
  if (mode_ == AnalysisMode::kRecover && plan_.options.on_damage == OnDamage::kFail) {
    if (!plan_.refusal) plan_.refusal = error;
  }
  // Continue after the corrupt range, to serve the remaining batches and to complete the report.
  // Without a valid batch since the previous corruption, that range is still open, and grows.
  plan_.read_only = true;
  hole_first_ = std::min(hole_first_.value_or(invalid.expected_offset), invalid.expected_offset);
  if (probe.resume_position > invalid.position) {
    return Resume{Next::kResume, probe.resume_position};
  }
  return Resume{Next::kSegment, 0};
}

void TailClassifier::plan_truncation(std::size_t i, const InvalidBatch& invalid, bool keep_bytes) {
  ONCELOG_ASSERT(!plan_.truncation);
  plan_.truncation = TruncationPlan{i, invalid.position, keep_bytes, invalid.what};
  plan_.segments_kept = i + 1;
  plan_.log_end = invalid.expected_offset;
  std::int64_t bytes = plan_.segments[i].open.size - invalid.position;
  for (std::size_t j = i + 1; j < plan_.segments.size(); ++j)
    bytes += plan_.segments[j].open.size;
  plan_.report.truncated_bytes += bytes;
  if (keep_bytes) plan_.report.kept_bytes += bytes;
}

/// Ends the open corrupt range, if any, at `before`, the base offset of the next valid batch. Each
/// finding in that range ends where the next one begins.
void TailClassifier::close_hole(Offset before) {
  if (!hole_first_) return;
  const Offset first = *hole_first_;
  hole_first_.reset();
  if (before <= first) return;
  plan_.damaged.push_back({first, before - 1});
  std::vector<DamageFinding>& damage = plan_.report.damage;
  Offset end = before;
  Offset next_first = before;
  for (auto it = damage.rbegin(); it != damage.rend() && it->first_offset >= first; ++it) {
    if (it->first_offset < next_first) end = std::exchange(next_first, it->first_offset);
    if (it->first_offset < end) it->last_offset = end - 1;
  }
}

void TailClassifier::end_of_scan() {
  opened_.clear();
  drop_empty_segments_after_gap();
  drop_compaction_gaps();
}

/// Keeps the gaps that suggest a missing segment. Compaction also leaves gaps between segments, and
/// so does splitting at an offset overflow; neither leaves a snapshot where the gap starts.
void TailClassifier::drop_compaction_gaps() {
  std::erase_if(plan_.report.gaps, [&](const GapFinding& gap) {
    const std::size_t next = plan_.segments_up_to(gap.last_offset);
    ONCELOG_ASSERT(next > 0 && next < plan_.segments.size());
    const Offset base = plan_.segments[next - 1].open.base_offset;
    const SegmentPlan& after = plan_.segments[next];
    const bool splitting =
        !after.split_from.empty() && after.split_from == plan_.segments[next - 1].split_from;
    const bool overflow = after.summary.last_offset - base > kRelativeOffsetMax;
    const bool began = base != gap.first_offset &&
                       std::ranges::binary_search(plan_.names.snapshots, gap.first_offset);
    return splitting || ((compacted_ || overflow) && !began);
  });
}

/// Drops trailing empty segments that start above the last batch. A crash lost the batches before
/// them, and those offsets are assigned again. One that the sidecar lists follows a legal gap and
/// is kept.
void TailClassifier::drop_empty_segments_after_gap() {
  std::vector<SegmentPlan>& segments = plan_.segments;
  while (plan_.segments_kept > 1 && !plan_.read_only) {
    SegmentPlan& last = segments[plan_.segments_kept - 1];
    const SegmentPlan& before = segments[plan_.segments_kept - 2];
    const bool empty = last.summary.last_batch_position < 0 && !last.has_hole;
    if (!empty || last.open.base_offset <= before.next_offset) return;
    // The sealed segments need not match: interrupted retention leaves unlisted ones.
    const SidecarFindings& findings = plan_.sidecar;
    if (findings.sidecar && findings.checkpoint == SidecarMatch::kEqual && !plan_.lowers_floor &&
        last.open.base_offset <= findings.sidecar->active.offset) {
      return;
    }
    --plan_.segments_kept;
    plan_.log_end = before.next_offset;
    std::vector<GapFinding>& gaps = plan_.report.gaps;
    if (!gaps.empty() && gaps.back().last_offset < last.open.base_offset) gaps.pop_back();
    plan_.report.notes.push_back(last.files.log + ": empty segment above the log end, removed");
    if (!plan_.truncation) plan_.report.truncated_bytes += last.open.size;
    last.zero_tail_bytes = 0;
  }
}

void TailClassifier::on_short_log(Offset lost_from, char rule) {
  RecoveryReport& report = plan_.report;
  if (report.verdict != Verdict::kDamage) report.rule = rule;
  report.verdict = Verdict::kDamage;
  DamageFinding finding;
  finding.kind = DamageFinding::Kind::kShort;
  finding.position = -1;
  if (!plan_.segments.empty()) {
    const SegmentPlan& last = plan_.segments[plan_.segments_kept - 1];
    finding.file = last.files.log;
    finding.position = last.summary.size;
  }
  finding.first_offset = lost_from;
  finding.last_offset = floor_ - 1;
  finding.what = std::string(finding.file.empty() ? "there is no .log file: " : "") +
                 "the log ends at offset " + std::to_string(plan_.log_end) + ", everything below " +
                 std::to_string(floor_) + " was durable";
  report.damage.push_back(finding);
  const OnDamage policy =
      mode_ == AnalysisMode::kInspect ? OnDamage::kReadOnly : plan_.options.on_damage;
  if (policy == OnDamage::kCut) {
    plan_.lowers_floor = true;
  } else {
    plan_.read_only = true;
    hole_first_ = lost_from;
  }
  if (policy == OnDamage::kFail && !plan_.refusal) {
    plan_.refusal = make_error(ErrorCode::kDamaged, finding.what)
                        .at(finding.file.empty() ? plan_.directory : plan_.path_of(finding.file),
                            finding.position)
                        .with_offset(lost_from);
  }
}

/// Rule 2, and a log that ends below its start.
void TailClassifier::end_of_log() {
  RecoveryReport& report = plan_.report;
  const Offset start = plan_.checkpointed.log_start.value_or(0);
  if (plan_.segments.empty()) plan_.log_end = start;
  // Offsets below the log start were deleted, so they do not count as lost.
  const Offset lost_from = std::max(plan_.log_end, start);
  const VerdictEvidence evidence{ChainEnd::kLogEnd, lost_from < floor_, false, false};
  const VerdictRule& rule = rule_for(evidence);
  const bool reported = plan_.truncation && report.verdict == Verdict::kDamage;
  if (rule.outcome == RuleOutcome::kDamageShort && !reported && !hole_first_) {
    on_short_log(lost_from, rule.label);
  }
  // Dropping an empty segment can move the end of a truncated log below the floor.
  if (reported && evidence.below_floor && !plan_.read_only) plan_.lowers_floor = true;
  if (hole_first_) {
    const Offset hole_end = std::max({plan_.log_end, floor_, *hole_first_ + 1});
    close_hole(hole_end);
    // An open log returns kDamaged up to the durable floor; offline tools show where the data ends.
    if (mode_ == AnalysisMode::kRecover) plan_.log_end = hole_end;
  }
  if (plan_.log_end < start && !plan_.read_only) {
    plan_.reset_to_log_start = true;
    report.notes.push_back("the log ends at offset " + std::to_string(plan_.log_end) +
                           ", below its start " + std::to_string(start) +
                           ": the log restarts empty at that offset");
    plan_.segments_kept = 0;
    plan_.log_end = start;
  }
  const Offset first_base =
      plan_.segments_kept == 0 ? plan_.log_end : plan_.segments.front().open.base_offset;
  plan_.log_start = std::max(start, first_base);
  for (std::size_t i = 0; i < plan_.segments_kept; ++i)
    report.truncated_bytes += plan_.segments[i].zero_tail_bytes;
  plan_.removes_sidecar = plan_.sidecar.must_be_removed;
  if (plan_.sidecar.sidecar && !plan_.removes_sidecar) {
    plan_.removes_sidecar = plan_.log_end < plan_.sidecar.sidecar->active.offset ||
                            plan_.lowers_floor || plan_.reset_to_log_start;
  }
}

}  // namespace oncelog
