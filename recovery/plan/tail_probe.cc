// Searches for valid batches after an invalid one.
#include "recovery/plan/tail_probe.h"

#include <algorithm>
#include <array>
#include <vector>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/segment/batch_probe.h"

namespace oncelog {
namespace {

/// The end position that the length field at `position` claims, or `position` if the file ends.
Result<std::int64_t> end_by_length_field(File& file, std::int64_t position) {
  std::array<std::byte, kBatchLogOverheadBytes> head{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(position, head));
  if (got < head.size()) return position;
  const auto length = load_be<std::int32_t>(head, batch_field::kBatchLength.offset);
  return position + std::max<std::int64_t>(length, 0) + std::int64_t{kBatchLogOverheadBytes};
}

/// For the other kinds, the length field is itself invalid or unchecked.
bool has_usable_length(const InvalidBatch& invalid) {
  return invalid.kind == InvalidReason::kCrc || invalid.kind == InvalidReason::kTruncated ||
         invalid.kind == InvalidReason::kHeader;
}

/// The end position that the invalid batch's length field claims, or its start if the length is
/// unusable.
Result<std::int64_t> claimed_end(File& file, const InvalidBatch& invalid) {
  if (!has_usable_length(invalid)) return invalid.position;
  return end_by_length_field(file, invalid.position);
}

/// The position after the last byte that is not zero. Zero-fill does not count against the window.
Result<std::int64_t> end_without_zero_fill(const OpenSegment& segment) {
  constexpr std::int64_t kChunkBytes = 64 << 10;
  std::vector<std::byte> chunk;
  for (std::int64_t end = segment.size; end > 0;) {
    const std::int64_t begin = std::max<std::int64_t>(end - kChunkBytes, 0);
    chunk.resize(static_cast<std::size_t>(end - begin));
    ONCELOG_TRY_ASSIGN(std::size_t size, segment.log->read_at(begin, chunk));
    while (size > 0 && chunk[size - 1] == std::byte{0})
      --size;
    if (size > 0) return begin + static_cast<std::int64_t>(size);
    end = begin;
  }
  return std::int64_t{0};
}

struct Found {
  bool valid = false;
  bool limit_reached = false;
  std::int64_t end = 0;  // of the last valid batch, in the file
};

Result<Found> search_after_invalid(const OpenSegment& segment, const TailQuery& query,
                                   TailProbe& out) {
  if (query.invalid.kind == InvalidReason::kZeros) return Found{};
  ProbeLimits limits;
  limits.expected_offset_min = query.invalid.expected_offset;
  limits.segment_base = segment.base_offset;
  limits.leader_epoch_min = query.leader_epoch_min;
  limits.end = segment.size;
  // A crash can leave the invalid batch and a whole window without any valid batch.
  ONCELOG_TRY_ASSIGN(const std::int64_t claimed, claimed_end(*segment.log, query.invalid));
  limits.search_bytes_max += claimed - query.invalid.position +
                             std::clamp<std::int64_t>(query.window_bytes, 0, segment.size);
  ONCELOG_TRY_ASSIGN(const ProbeResult probe,
                     find_valid_batch_after(*segment.log, query.invalid.position, limits));
  // Valid batches may be followed by more invalid bytes. Those within the first invalid batch may
  // be the value of one of its records; any others belong to the log.
  const bool has_unchained = probe.unchained_batches > 0 && probe.unchained_position >= claimed;
  if (probe.outcome == ProbeOutcome::kFound) {
    out.resume_position = probe.position;
    return Found{true, false, probe.chain_end};
  }
  if (probe.outcome == ProbeOutcome::kLimitReached) return Found{true, true, segment.size};
  if (!has_unchained) return Found{};
  out.resume_position = probe.unchained_position;
  ONCELOG_TRY_ASSIGN(const std::int64_t end, end_without_zero_fill(segment));
  return Found{true, false, end};
}

/// Searches a later segment from its first byte.
Result<Found> search_later_segment(const OpenSegment& segment, const TailQuery& query) {
  ScanOptions options;
  options.segment_base = segment.base_offset;
  SegmentScanner scanner(*segment.log, options);
  Found out;
  for (;;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    if (!batch) break;
    out.valid = true;
    out.end = batch->end();
    if (query.window_bytes < 0 || out.end > query.window_bytes) return out;
  }
  if (!scanner.invalid_batch() || scanner.invalid_batch()->kind == InvalidReason::kZeros)
    return out;
  TailQuery inner = query;
  inner.invalid = *scanner.invalid_batch();
  TailProbe ignored;
  ONCELOG_TRY_ASSIGN(const Found found, search_after_invalid(segment, inner, ignored));
  return found.valid ? found : out;
}

}  // namespace

Result<TailProbe> probe_tail(std::span<const OpenSegment> segments, const TailQuery& query) {
  ONCELOG_ASSERT(!segments.empty());
  TailProbe out;
  ONCELOG_TRY_ASSIGN(const Found here, search_after_invalid(segments.front(), query, out));
  std::int64_t distance = here.end - query.invalid.position;  // to the end of the last valid batch
  bool limit_reached = here.limit_reached;
  out.valid = here.valid;
  std::int64_t before = segments.front().size - query.invalid.position;
  for (const OpenSegment& segment : segments.subspan(1)) {
    const bool decided = out.valid && (query.window_bytes < 0 || distance > query.window_bytes);
    if (decided || limit_reached) break;
    ONCELOG_TRY_ASSIGN(const Found found, search_later_segment(segment, query));
    if (found.valid) {
      out.valid = true;
      distance = before + found.end;
    }
    limit_reached = limit_reached || found.limit_reached;
    before += segment.size;
  }
  const bool near = query.window_bytes < 0 || distance <= query.window_bytes;
  out.within_window = out.valid && !limit_reached && near;
  return out;
}

}  // namespace oncelog
