// Compares the readable offsets of a log with its checkpointed high watermark.
#include "recovery/inspect/committed_loss.h"

#include <algorithm>
#include <limits>

#include "oncelog/partition_directory.h"

#include "recovery/plan/plan.h"
#include "storage/base/message_text.h"

namespace oncelog {

ReadableLog readable_log_of(const RecoveryPlan& plan) {
  ReadableLog log{plan.directory, plan.log_start, plan.log_end,
                  plan.sidecar.covers && !plan.sidecar.foreign_writer};
  log.may_lack_unsynced_tail = plan.may_lack_unsynced_tail();
  if (plan.truncation) {
    log.last_file = plan.segments[plan.truncation->segment].files.log;
    log.end_position = plan.truncation->position;
  } else if (plan.segments_kept > 0) {
    log.last_file = plan.segments[plan.segments_kept - 1].files.log;
    log.end_position = plan.segments[plan.segments_kept - 1].summary.size;
  }
  return log;
}

std::string affected_records_text(Offset first, Offset last) {
  return "up to " + count_text(last - first + 1, "record") + " affected (" +
         offset_range_text(first, last) + ")";
}

std::vector<DamageFinding> find_committed_losses(FileSystem& files, const ReadableLog& log,
                                                 const RecoveryReport& report,
                                                 std::optional<Offset> high_watermark) {
  using Kind = DamageFinding::Kind;
  std::vector<DamageFinding> out;
  if (!high_watermark) return out;
  const std::string below =
      " below the checkpointed high watermark " + std::to_string(*high_watermark);
  if (!report.gaps.empty() && !log.sidecar_covers) {
    const Offset dense_from = std::max(
        log.log_start,
        read_cleaner_checkpoint(files, log.directory).value_or(std::numeric_limits<Offset>::max()));
    for (const GapFinding& gap : report.gaps) {
      const Offset first = std::max(gap.first_offset, dense_from);
      const Offset last = std::min(gap.last_offset, *high_watermark - 1);
      if (first <= last)
        out.push_back(
            {Kind::kShort, {}, -1, first, last, "a segment is missing or truncated" + below});
    }
  }
  Offset first = log.log_end;
  for (const DamageFinding& known : report.damage)
    first = std::max(first, known.last_offset + 1);
  if (first >= *high_watermark || log.may_lack_unsynced_tail) return out;
  const bool invalid =
      report.verdict == Verdict::kTornTail || report.verdict == Verdict::kHoledTail;
  out.push_back({invalid ? Kind::kBad : Kind::kShort, log.last_file, log.end_position, first,
                 *high_watermark - 1, (invalid ? "invalid batch" : "the log ends") + below});
  return out;
}

}  // namespace oncelog
