// Distinguishes an offset overflow from a corrupt base offset, and plans the split.
#include "recovery/analysis/offset_overflow.h"

#include <string>
#include <utility>

#include "recovery/plan/file_slice.h"
#include "storage/base/assert.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// Random bytes in a base offset exceed this jump in all but one of 2^24 cases.
constexpr Offset kUnconfirmedJumpMax = Offset{1} << 40;

/// Whether to accept the offset of a batch that no later batch in its file confirms.
bool is_credible_alone(const RecoveryPlan& plan, std::size_t i, const BatchHeader& header,
                       Offset expected) {
  const Offset jump = header.base_offset - expected;
  if (jump == 0) return true;
  if (plan.sidecar.sidecar && !plan.sidecar.foreign_writer) return false;  // oncelog rolls first
  if (i + 1 < plan.segments.size()) return true;  // bounded by the next segment
  const Offset recovery_point = plan.checkpointed.recovery_point.value_or(0);
  if (recovery_point > expected) return recovery_point >= header.next_offset();
  const bool only_high_bits_differ = (jump & kRelativeOffsetMax) == 0;
  return !only_high_bits_differ && jump < kUnconfirmedJumpMax;
}

}  // namespace

Result<std::optional<SplitPiece>> find_offset_overflow(const RecoveryPlan& plan, std::size_t i,
                                                       const std::optional<InvalidBatch>& invalid) {
  using Found = std::optional<SplitPiece>;
  if (!invalid || invalid->kind != InvalidReason::kOffsetOrder) return Found();
  // A split deletes the sidecar, which here is the evidence of corruption.
  if (plan.sidecar.sidecar && (plan.read_only || invalid->expected_offset < plan.sidecar.floor())) {
    return Found();
  }
  const OpenSegment& segment = plan.segments[i].open;
  SegmentScanner scanner(*segment.log, {.begin = invalid->position,
                                        .end = segment.size,
                                        .expected_offset = invalid->expected_offset,
                                        .allow_overflow = true});
  ONCELOG_TRY_ASSIGN(const auto first, scanner.next());
  if (!first) return Found();
  const BatchHeader& header = first->header;
  if (i + 1 < plan.segments.size() &&
      header.last_offset() >= plan.segments[i + 1].open.base_offset) {
    return Found();
  }
  ONCELOG_TRY_ASSIGN(const auto second, scanner.next());
  if (scanner.invalid_batch() && scanner.invalid_batch()->kind == InvalidReason::kOffsetOrder)
    return Found();
  if (!second && !is_credible_alone(plan, i, header, invalid->expected_offset)) return Found();
  return Found({header.base_offset, invalid->position});
}

void plan_split(FileSystem& files, RecoveryPlan& plan, std::size_t i, const SplitPiece& piece) {
  SegmentPlan& head = plan.segments[i];
  ONCELOG_ASSERT(piece.position >= 0 && piece.position < head.open.size);
  if (head.split_from.empty()) {
    head.split_from = head.files.log;
    plan.splits.push_back({{{head.open.base_offset, 0}}, head.open.size});
  }
  std::vector<SplitPiece>& pieces = plan.splits.back().pieces;
  const std::int64_t begin = pieces.back().position;
  const std::int64_t boundary = begin + piece.position;
  pieces.push_back({piece.base_offset, boundary});
  const std::string path = plan.path_of(head.split_from);
  SegmentPlan rest;
  rest.split_from = head.split_from;
  rest.files.base_offset = piece.base_offset;
  rest.files.log = file_name(FileKind::kLog, piece.base_offset);
  rest.open = {piece.base_offset, make_file_slice(files, path, boundary, begin + head.open.size),
               head.open.size - piece.position};
  rest.device = head.device;
  rest.summary.base_offset = piece.base_offset;
  rest.next_offset = piece.base_offset;
  head.open.log = make_file_slice(files, path, begin, boundary);
  head.open.size = piece.position;
  plan.report.notes.push_back(
      head.split_from + ": offset overflow at byte " + std::to_string(boundary) +
      "; recovery splits the segment at offset " + std::to_string(piece.base_offset));
  plan.segments.insert(plan.segments.begin() + static_cast<std::ptrdiff_t>(i) + 1, std::move(rest));
  plan.segments_kept = plan.segments.size();
  if (plan.sidecar.sidecar) {
    plan.sidecar.foreign_writer = true;
    plan.sidecar.must_be_removed = true;
  }
}

}  // namespace oncelog
