// Scans each segment file on its own and compares their offset ranges.
#include "recovery/inspect/segment_survey.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "recovery/inspect/verify_batch.h"
#include "storage/base/message_text.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

struct SurveyedSegment {
  std::string name;
  Offset base_offset = 0;
  Offset end_offset = 0;
  std::int64_t overlap_position = -1;  // of the first batch that reaches the next segment
};

Status scan_surveyed(File& file, Offset next_base, SurveyedSegment& segment,
                     VerifyRecorder& recorder) {
  ScanOptions options;
  options.segment_base = segment.base_offset;
  SegmentScanner scanner(file, options);
  while (true) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    recorder.check_batch(segment.name, *batch);
    segment.end_offset = batch->header.last_offset() + 1;
    if (segment.overlap_position < 0 && next_base != kNoOffset && segment.end_offset > next_base)
      segment.overlap_position = batch->position;
  }
  if (const auto& invalid = scanner.invalid_batch();
      invalid && invalid->kind != InvalidReason::kZeros)
    recorder.add({segment.name, invalid->position, invalid->expected_offset, Severity::kError,
                  invalid->what});
  return {};
}

std::string surveyed_range_text(const SurveyedSegment& segment) {
  if (segment.end_offset == segment.base_offset) return "no batch";
  return offset_range_text(segment.base_offset, segment.end_offset - 1);
}

/// False if no segments overlap.
bool report_overlaps(const std::vector<SurveyedSegment>& segments, VerifyRecorder& recorder) {
  bool found = false;
  for (auto first = segments.begin(); first != segments.end(); ++first) {
    for (auto later = first + 1; later != segments.end() && later->base_offset < first->end_offset;
         ++later) {
      found = true;
      recorder.add({first->name, first->overlap_position, later->base_offset, Severity::kError,
                    "segments overlap: " + first->name + " has " + surveyed_range_text(*first) +
                        ", and " + later->name + " has " + surveyed_range_text(*later) +
                        "; `oncelog repair --dry-run` shows the next step"});
    }
  }
  return found;
}

}  // namespace

Result<VerifyReport> survey_segments(FileSystem& files, const std::string& directory,
                                     const Error& cause, const VerifyOptions& options) {
  ONCELOG_TRY_ASSIGN(const std::vector<DirEntry> entries, files.list(directory));
  std::vector<SurveyedSegment> segments;
  for (const DirEntry& entry : entries) {
    const auto name = parse_file_name(entry.name);
    if (entry.type != FileType::kRegular || !name) continue;
    if (name->kind == FileKind::kLog && name->stage == FileStage::kLive)
      segments.push_back({entry.name, name->base_offset, name->base_offset});
  }
  VerifyReport report;
  VerifyRecorder recorder(report, options);
  for (std::size_t i = 0; i < segments.size(); ++i) {
    const Offset next_base = i + 1 < segments.size() ? segments[i + 1].base_offset : kNoOffset;
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       files.open(directory + '/' + segments[i].name, OpenMode::kRead));
    ONCELOG_TRY(scan_surveyed(*file, next_base, segments[i], recorder));
    report.log_end = std::max(report.log_end, segments[i].end_offset);
  }
  report.segments = std::ssize(segments);
  if (!segments.empty()) report.log_start = segments.front().base_offset;
  report.recovery.verdict = Verdict::kDamage;
  if (!report_overlaps(segments, recorder) || cause.offset == kNoOffset) {
    recorder.add({cause.path.substr(cause.path.rfind('/') + 1), cause.position, cause.offset,
                  Severity::kError, cause.message});
  }
  return report;
}

}  // namespace oncelog
