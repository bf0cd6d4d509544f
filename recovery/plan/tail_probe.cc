// Measures what stands behind a bad spot.
#include "recovery/plan/tail_probe.h"

#include <algorithm>
#include <array>
#include <vector>

#include "storage/base/endian.h"
#include "storage/segment/batch_probe.h"

namespace oncelog {
namespace {

/// End of the batch that the header at the bad spot claims, when it can be one; else the spot.
Result<std::int64_t> claimed_end(File& file, const BadSpot& spot) {
  // A length that was itself refused says nothing.
  if (spot.kind != BadKind::kCrc && spot.kind != BadKind::kTruncated &&
      spot.kind != BadKind::kHeader) {
    return spot.position;
  }
  std::array<std::byte, kBatchLogOverheadBytes> head{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(spot.position, head));
  if (got < head.size()) return spot.position;
  const auto length = load_be<std::int32_t>(head, 8);
  return spot.position + std::max<std::int64_t>(length, 0) + std::int64_t{kBatchLogOverheadBytes};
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

Result<Found> look_in_file(const OpenSegment& segment, const BehindQuery& query, Behind& out) {
  if (query.spot.kind == BadKind::kZeros) return Found{};
  ProbeLimits limits;
  limits.expected_offset_min = query.spot.expected_offset;
  limits.segment_base = segment.base_offset;
  limits.leader_epoch_min = query.leader_epoch_min;
  limits.end = segment.size;
  // A crash can leave the invalid batch and a whole window without any valid batch.
  ONCELOG_TRY_ASSIGN(const std::int64_t claimed, claimed_end(*segment.log, query.spot));
  limits.search_bytes_max +=
      claimed - query.spot.position + std::clamp<std::int64_t>(query.window_bytes, 0, segment.size);
  ONCELOG_TRY_ASSIGN(const ProbeResult probe,
                     find_valid_batch_after(*segment.log, query.spot.position, limits));
  if (probe.outcome == ProbeOutcome::kFound) {
    out.resume_position = probe.position;
    out.resume_offset = probe.offset;
    return Found{true, false, probe.chain_end};
  }
  if (probe.outcome == ProbeOutcome::kLimitReached) return Found{true, true, segment.size};
  if (probe.unchained_batches == 0) return Found{};
  // Good batches before another bad spot. Those inside the extent of the bad batch itself may be
  // the value of one of its records; others are the log's.
  if (probe.unchained_position < claimed) return Found{};
  out.resume_position = probe.unchained_position;
  ONCELOG_TRY_ASSIGN(const std::int64_t end, end_without_zero_fill(segment));
  return Found{true, false, end};
}

/// The same for a later segment, from its beginning.
Result<Found> look_in_later(const OpenSegment& segment, const BehindQuery& query) {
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
  if (!scanner.bad_spot() || scanner.bad_spot()->kind == BadKind::kZeros) return out;
  BehindQuery inner = query;
  inner.spot = *scanner.bad_spot();
  Behind ignored;
  ONCELOG_TRY_ASSIGN(const Found found, look_in_file(segment, inner, ignored));
  return found.valid ? found : out;
}

}  // namespace

Result<Behind> look_behind(std::span<const OpenSegment> segments, const BehindQuery& query) {
  Behind out;
  ONCELOG_TRY_ASSIGN(const Found here, look_in_file(segments.front(), query, out));
  std::int64_t distance = here.end - query.spot.position;  // to the end of the last valid batch
  bool limit_reached = here.limit_reached;
  out.valid = here.valid;
  std::int64_t before = segments.front().size - query.spot.position;
  for (const OpenSegment& segment : segments.subspan(1)) {
    const bool decided = out.valid && (query.window_bytes < 0 || distance > query.window_bytes);
    if (decided || limit_reached) break;
    ONCELOG_TRY_ASSIGN(const Found found, look_in_later(segment, query));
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
