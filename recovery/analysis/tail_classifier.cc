// Classifies the end of a run of valid batches and plans what follows from it.
#include "recovery/analysis/tail_classifier.h"

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "recovery/analysis/analyse_names.h"
#include "recovery/plan/intact_batch.h"
#include "recovery/plan/verdict.h"

namespace oncelog {
namespace {

constexpr std::size_t kFirstBatchBytes = 16 << 10;  // a larger one takes a second read

}  // namespace

/// D and W. A later segment proves the earlier ones durable only in a log of ours that bounds what
/// it leaves unsynced: without a bound a segment may be begun before the one before it is synced.
Status TailClassifier::set_floor() {
  window_bytes_ = plan_.sidecar.window_bytes();
  floor_ = std::max({plan_.root.recovery_point.value_or(0), plan_.sidecar.floor(),
                     plan_.root.journal_end.value_or(0)});
  if (plan_.root.protects_high_watermark)
    floor_ = std::max(floor_, plan_.root.high_watermark.value_or(0));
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

/// Whether the sidecar lists batches of this segment, or a segment right behind it, that are gone,
/// or there is a gap that it would list. With a foreign writer that proves nothing: compaction and
/// truncation are its right.
bool TailClassifier::loss_is_known(std::size_t i, Offset next_offset) const {
  const SidecarFindings& findings = plan_.sidecar;
  if (!findings.sidecar || findings.foreign_writer || i + 1 >= plan_.segments.size()) return false;
  const Offset base = plan_.segments[i].open.base_offset;
  const Offset successor = plan_.segments[i + 1].open.base_offset;
  // Below the log start files go in any order, and a crash may bring one back without its
  // successor.
  const Offset from = std::max(next_offset, plan_.root.log_start.value_or(0));
  // Our writer has a segment behind a gap in the sidecar before it writes to it, so a gap above
  // the sidecar's end is none: batches were there. Below the root's recovery point nothing was
  // lost, whoever wrote it.
  const Offset told =
      std::max(findings.sidecar->active.offset, plan_.root.recovery_point.value_or(0));
  const auto behind = plan_.segments.begin() + static_cast<std::ptrdiff_t>(i) + 1;
  const auto has_data = [](const SegmentPlan& later) { return later.open.size > 0; };
  if (successor > std::max(from, told) && std::any_of(behind, plan_.segments.end(), has_data)) {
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

Result<TailClassifier::Resume> TailClassifier::judge(std::size_t i, const SegmentScanner& scanner,
                                                     LeaderEpoch epoch_min) {
  SegmentPlan& segment = plan_.segments[i];
  const bool last = i + 1 == plan_.segments.size();
  ChainEndFacts facts;
  facts.zeros_behind = scanner.bad_spot() && scanner.bad_spot()->kind == BadKind::kZeros;
  facts.garbage_behind = scanner.bad_spot() && !facts.zeros_behind;
  facts.last_segment = last;
  facts.loss_is_known = loss_is_known(i, scanner.next_offset());
  const Offset successor = last ? kNoOffset : plan_.segments[i + 1].open.base_offset;
  facts.successor_continues = successor == scanner.next_offset();
  const ChainEnd end = chain_end_of(facts);
  if (end == ChainEnd::kBadSpot) return judge_bad_spot(i, scanner, epoch_min);
  if (facts.zeros_behind) {
    segment.zero_tail_bytes = segment.open.size - scanner.position();
    plan_.report.notes.push_back(
        segment.files.log + ": " + std::to_string(segment.zero_tail_bytes) +
        " zero bytes after the last batch at byte " + std::to_string(scanner.position()));
  }
  if (end == ChainEnd::kGap) {
    plan_.report.gaps.push_back({scanner.next_offset(), successor - 1});
    // The next opening would not know that another writer left it, and take it for a loss.
    const SidecarFindings& findings = plan_.sidecar;
    if (findings.foreign_writer && findings.sidecar &&
        successor > findings.sidecar->active.offset) {
      plan_.sidecar.must_go = true;
    }
    if (successor <= plan_.root.log_start.value_or(0)) {
      plan_.deleted_below = successor;
      return Resume{Next::kAfterDeletedGap, 0};
    }
  }
  return Resume{};
}

Result<TailClassifier::Resume> TailClassifier::judge_bad_spot(std::size_t i,
                                                              const SegmentScanner& scanner,
                                                              LeaderEpoch epoch_min) {
  const SegmentPlan& segment = plan_.segments[i];
  BadSpot spot;
  if (scanner.bad_spot()) {
    spot = *scanner.bad_spot();
  } else {
    spot = {BadKind::kZeros, scanner.position(), scanner.next_offset(),
            "batches are missing according to the sidecar"};
  }
  if (opened_.size() != plan_.segments.size()) opened_ = opened_segments(plan_);
  const auto rest = std::span(opened_).subspan(i);
  BehindQuery query;
  query.spot = spot;
  query.leader_epoch_min = epoch_min;
  query.window_bytes = window_bytes_;
  ONCELOG_TRY_ASSIGN(const Behind behind, look_behind(rest, query));
  VerdictFacts facts;
  facts.end = ChainEnd::kBadSpot;
  facts.below_floor = spot.expected_offset < floor_;
  facts.valid_behind = behind.valid;
  facts.within_window = behind.within_window;
  const VerdictRule& rule = rule_for(facts);
  RecoveryReport& report = plan_.report;
  const std::string where = segment.files.log + " at byte " + std::to_string(spot.position) +
                            ", offset " + std::to_string(spot.expected_offset);
  switch (rule.ruling) {
    case Ruling::kTorn:
    case Ruling::kHoled: {
      const bool holed = rule.ruling == Ruling::kHoled;
      if (report.verdict != Verdict::kDamage) {
        report.verdict = verdict_of(rule.ruling);
        report.rule = rule.label;
      }
      report.notes.push_back(std::string(holed ? "holed" : "torn") + " tail: " + where + ": " +
                             spot.what);
      if (holed && plan_.options.on_holed_tail == OnHoledTail::kFail &&
          mode_ == AnalysisMode::kRecover) {
        plan_.refusal = make_error(ErrorCode::kDamaged, "holed tail: " + spot.what)
                            .at(plan_.path_of(segment.files.log), spot.position)
                            .with_offset(spot.expected_offset);
      }
      bool keep_bytes = holed;
      if (!keep_bytes) {
        ONCELOG_TRY_ASSIGN(keep_bytes, may_hold_intact_batch(rest, spot.position));
      }
      cut_here(i, spot, keep_bytes);
      return Resume{Next::kStop, 0};
    }
    case Ruling::kSound:
    case Ruling::kDamageBad:
    case Ruling::kDamageShort:
      break;
  }
  return on_damage(i, spot, behind, rule.label);
}

Result<TailClassifier::Resume> TailClassifier::on_damage(std::size_t i, const BadSpot& spot,
                                                         const Behind& behind, char rule) {
  const SegmentPlan& segment = plan_.segments[i];
  RecoveryReport& report = plan_.report;
  if (report.verdict != Verdict::kDamage) report.rule = rule;
  report.verdict = Verdict::kDamage;
  DamageFinding finding;
  finding.file = segment.files.log;
  finding.position = spot.position;
  finding.first_offset = spot.expected_offset;
  finding.what = spot.what;
  report.damage.push_back(finding);
  const Error error = make_error(ErrorCode::kDamaged, spot.what)
                          .at(plan_.path_of(segment.files.log), spot.position)
                          .with_offset(spot.expected_offset);
  if (mode_ == AnalysisMode::kRecover && plan_.options.on_damage == OnDamage::kCut) {
    plan_.lowers_floor = spot.expected_offset < floor_;
    cut_here(i, spot, true);
    return Resume{Next::kStop, 0};
  }
  if (mode_ == AnalysisMode::kRecover && plan_.options.on_damage == OnDamage::kFail) {
    if (!plan_.refusal) plan_.refusal = error;
  }
  // Go on behind the hole, for what can be served and for a report that is complete.
  plan_.read_only = true;
  hole_first_ = spot.expected_offset;
  if (behind.resume_position > spot.position) {
    return Resume{Next::kResume, behind.resume_position};
  }
  return Resume{Next::kSegment, 0};
}

void TailClassifier::cut_here(std::size_t i, const BadSpot& spot, bool keep_bytes) {
  plan_.cut = CutPlan{i, spot.position, keep_bytes, spot.what};
  plan_.segments_kept = i + 1;
  plan_.log_end = spot.expected_offset;
  std::int64_t bytes = plan_.segments[i].open.size - spot.position;
  for (std::size_t j = i + 1; j < plan_.segments.size(); ++j)
    bytes += plan_.segments[j].open.size;
  plan_.report.truncated_bytes += bytes;
  if (keep_bytes) plan_.report.kept_bytes += bytes;
}

/// The next batch after a hole begins at `before`; what lies between is lost.
void TailClassifier::close_hole(Offset before) {
  if (!hole_first_) return;
  const Offset first = *hole_first_;
  hole_first_.reset();
  if (before <= first) return;
  plan_.damaged.push_back({first, before - 1});
  std::vector<DamageFinding>& damage = plan_.report.damage;
  for (auto it = damage.rbegin(); it != damage.rend() && it->first_offset == first; ++it)
    it->last_offset = before - 1;
}

void TailClassifier::end_of_scan() {
  opened_.clear();
  drop_empty_segments_behind_a_gap();
  tell_gaps_from_compaction();
}

/// Keeps the gaps that suggest a missing segment. Compaction also leaves gaps between segments, and
/// so does splitting at an offset overflow; neither leaves a snapshot where the gap starts.
void TailClassifier::tell_gaps_from_compaction() {
  std::erase_if(plan_.report.gaps, [&](const GapFinding& gap) {
    const std::size_t next = plan_.segments_up_to(gap.last_offset);
    const Offset base = plan_.segments[next - 1].open.base_offset;
    const SegmentPlan& after = plan_.segments[next];
    const bool splitting =
        !after.split_from.empty() && after.split_from == plan_.segments[next - 1].split_from;
    const bool overflow = after.facts.last_offset - base > kRelativeOffsetMax;
    const bool began = base != gap.first_offset &&
                       std::ranges::binary_search(plan_.names.snapshots, gap.first_offset);
    return splitting || ((compacted_ || overflow) && !began);
  });
}

/// Empty segments at the end whose base lies above the last batch prove nothing: the batches before
/// them were lost with a crash, and their offsets are given again. One that the sidecar lists was
/// begun behind a gap.
void TailClassifier::drop_empty_segments_behind_a_gap() {
  std::vector<SegmentPlan>& segments = plan_.segments;
  while (plan_.segments_kept > 1 && !plan_.read_only) {
    SegmentPlan& last = segments[plan_.segments_kept - 1];
    const SegmentPlan& before = segments[plan_.segments_kept - 2];
    const bool empty = last.facts.last_batch_position < 0 && !last.has_hole;
    if (!empty || last.open.base_offset <= before.next_offset) return;
    if (plan_.sidecar.covers && last.open.base_offset <= plan_.sidecar.sidecar->active.offset) {
      return;
    }
    --plan_.segments_kept;
    plan_.log_end = before.next_offset;
    std::vector<GapFinding>& gaps = plan_.report.gaps;
    if (!gaps.empty() && gaps.back().last_offset < last.open.base_offset) gaps.pop_back();
    plan_.report.notes.push_back(last.files.log + ": empty segment above the log end, removed");
    if (!plan_.cut) plan_.report.truncated_bytes += last.open.size;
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
    finding.position = last.facts.size;
  }
  finding.first_offset = lost_from;
  finding.last_offset = floor_ - 1;
  finding.what = std::string(finding.file.empty() ? "there is no .log file: " : "") +
                 "the log ends at offset " + std::to_string(plan_.log_end) + ", everything below " +
                 std::to_string(floor_) + " was durable";
  report.damage.push_back(finding);
  const OnDamage policy =
      mode_ == AnalysisMode::kLook ? OnDamage::kReadOnly : plan_.options.on_damage;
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
  const Offset start = plan_.root.log_start.value_or(0);
  if (plan_.segments.empty()) plan_.log_end = start;
  // What lies below the log start was deleted: its loss is none.
  const Offset lost_from = std::max(plan_.log_end, start);
  const VerdictFacts facts{ChainEnd::kLogEnd, lost_from < floor_, false, false};
  const VerdictRule& rule = rule_for(facts);
  const bool told = plan_.cut && report.verdict == Verdict::kDamage;
  if (rule.ruling == Ruling::kDamageShort && !told && !hole_first_) {
    on_short_log(lost_from, rule.label);
  }
  // Dropping an empty segment can move the end of a truncated log below the floor.
  if (told && facts.below_floor && !plan_.read_only) plan_.lowers_floor = true;
  if (hole_first_) {
    const Offset hole_end = std::max({plan_.log_end, floor_, *hole_first_ + 1});
    close_hole(hole_end);
    // A writer's log answers "damaged" up to what was durable; a tool shows where the data ends.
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
  plan_.removes_sidecar = plan_.sidecar.must_go;
  if (plan_.sidecar.sidecar && !plan_.removes_sidecar) {
    plan_.removes_sidecar = plan_.log_end < plan_.sidecar.sidecar->active.offset ||
                            plan_.lowers_floor || plan_.reset_to_log_start;
  }
}

}  // namespace oncelog
