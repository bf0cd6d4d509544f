// Searches for valid batches after an invalid one.
#include "recovery/plan/tail_probe.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "storage/base/endian.h"
#include "storage/base/varint.h"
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

/// Whether the batch at `begin` has a valid CRC if it ends at `end`, whatever its length field.
Result<bool> has_valid_crc(File& file, std::int64_t begin, std::int64_t end) {
  if (end - begin < std::int64_t{kBatchHeaderBytes}) return false;
  std::vector<std::byte> bytes(static_cast<std::size_t>(end - begin));
  ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(begin, bytes));
  return got == bytes.size() &&
         batch_crc(bytes) == load_be<std::uint32_t>(bytes, batch_field::kCrc.offset);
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

/// Nothing if the segment ends at `position`, or has a valid batch there.
Result<std::optional<InvalidBatch>> invalid_batch_at(const OpenSegment& segment,
                                                     std::int64_t position, Offset expected) {
  SegmentScanner scanner(*segment.log, {.begin = position,
                                        .end = segment.size,
                                        .segment_base = segment.base_offset,
                                        .expected_offset = expected,
                                        .chunk_bytes = kBatchHeaderBytes});
  ONCELOG_TRY(scanner.next());
  return scanner.invalid_batch();
}

/// Searches the batches that start within `bytes` after the invalid one. They may end anywhere in
/// the segment: if the search ignored a batch that extends further, it would continue in its
/// records.
Result<ProbeResult> probe_starts(const OpenSegment& segment, const InvalidBatch& invalid,
                                 std::int64_t bytes) {
  return find_valid_batch_after(*segment.log, invalid.position,
                                {.search_bytes_max = bytes,
                                 .expected_offset_min = invalid.expected_offset,
                                 .segment_base = segment.base_offset,
                                 .end = segment.size});
}

/// The first batch with a valid CRC after the invalid one, or the segment's size. A probe reads all
/// batches that it finds, so its range grows; otherwise many invalid batches take quadratic time.
Result<std::int64_t> find_valid_crc(const OpenSegment& segment, const InvalidBatch& invalid) {
  for (std::int64_t bytes = 4096;; bytes *= 16) {
    ONCELOG_TRY_ASSIGN(const ProbeResult probe, probe_starts(segment, invalid, bytes));
    if (probe.unchained_batches > 0) return probe.unchained_position;
    if (probe.outcome == ProbeOutcome::kFound) return probe.position;
    if (invalid.position + bytes >= segment.size) return segment.size;
  }
}

/// Nothing if the file ends within the header, or its base offset is negative.
Result<std::optional<BatchHeader>> read_header(File& file, std::int64_t position) {
  std::array<std::byte, kBatchHeaderBytes> head{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, file.read_at(position, head));
  const Result<BatchHeader> header = decode_header(std::span(head).first(got));
  return header.ok() && header->base_offset >= 0 ? std::optional(*header) : std::nullopt;
}

/// Whether the batch at `found` has offsets that the log would have after the batch at `invalid`.
/// Those of a batch in a record's value belong to another log. `boundary`: where a later batch of
/// this log starts, if one is known.
Result<bool> continues_offsets(File& file, std::int64_t invalid, std::int64_t found,
                               std::optional<std::int64_t> boundary) {
  constexpr std::int64_t kRecordBytesMin = 7;
  ONCELOG_TRY_ASSIGN(const auto previous, read_header(file, invalid));
  ONCELOG_TRY_ASSIGN(const auto next, read_header(file, found));
  if (!previous || !next) return false;
  const Offset distance = next->base_offset - previous->base_offset;
  if (distance <= previous->last_offset_delta) return false;
  if (!boundary) {  // a second invalid batch may lie between them
    const std::int64_t room = found - invalid - 2 * std::int64_t{kBatchHeaderBytes};
    return distance - 1 <=
           previous->last_offset_delta + std::max<std::int64_t>(room, 0) / kRecordBytesMin;
  }
  ONCELOG_TRY_ASSIGN(const auto later, read_header(file, *boundary));
  return later && next->base_offset < later->base_offset;
}

/// Whether the lengths of the records in the batch at `position` add up to `end`. Those of a
/// compressed batch do not.
Result<bool> do_records_end_at(File& file, std::int64_t position, std::int64_t end) {
  ONCELOG_TRY_ASSIGN(const auto header, read_header(file, position));
  if (!header || header->codec_bits() != 0) return false;
  position += std::int64_t{kBatchHeaderBytes};
  for (std::int32_t left = header->record_count; left > 0; --left) {
    std::array<std::byte, 5> field{};
    ONCELOG_TRY(file.read_at(position, field));
    const std::optional<std::int32_t> length = ByteCursor(field).varint();
    if (position >= end || !length || *length <= 0) return false;
    position += static_cast<std::int64_t>(varint_bytes(*length)) + *length;
  }
  return position == end;
}

/// Nothing unless the invalid batch's length field is too high, so that the log's next batch starts
/// before `claimed`. `is_boundary`: another batch starts there, or the segment ends.
Result<std::optional<std::int64_t>> find_batch_before(const OpenSegment& segment,
                                                      const InvalidBatch& invalid,
                                                      std::int64_t claimed, bool is_boundary) {
  const std::optional<std::int64_t> none;
  const OpenSegment range{segment.base_offset, segment.log, is_boundary ? claimed : segment.size};
  ONCELOG_TRY_ASSIGN(const std::int64_t first, find_valid_crc(range, invalid));
  if (first >= std::min(claimed, range.size)) return none;
  ONCELOG_TRY_ASSIGN(const bool ends_there, has_valid_crc(*segment.log, invalid.position, first));
  if (ends_there) return std::optional(first);
  // More than its length is corrupt, or the batch that was found is in one of its records.
  ONCELOG_TRY_ASSIGN(const bool is_length_right,
                     do_records_end_at(*segment.log, invalid.position, claimed));
  if (is_length_right || (is_boundary && claimed == segment.size)) return none;
  ONCELOG_TRY_ASSIGN(const bool continues,
                     continues_offsets(*segment.log, invalid.position, first,
                                       is_boundary ? std::optional(claimed) : none));
  if (continues) return std::optional(first);
  if (is_boundary) return none;
  // Its offsets may be corrupt too. Unlike batches in a record, real ones reach the segment's end.
  ONCELOG_TRY_ASSIGN(const ProbeResult probe,
                     probe_starts(segment, invalid, claimed - invalid.position - 1));
  return probe.outcome == ProbeOutcome::kFound ? std::optional(probe.position) : none;
}

}  // namespace

Result<std::int64_t> find_next_batch(const OpenSegment& segment, InvalidBatch invalid) {
  const Offset expected = invalid.expected_offset;
  if (invalid.kind == InvalidReason::kOffsetOrder) {  // the previous base offset may be the fault
    ONCELOG_TRY_ASSIGN(const auto again, invalid_batch_at(segment, invalid.position, expected));
    if (!again) return invalid.position;
  }
  while (invalid.kind != InvalidReason::kZeros) {
    ONCELOG_TRY_ASSIGN(const std::int64_t claimed,
                       end_by_length_field(*segment.log, invalid.position));
    if (claimed == invalid.position) break;
    ONCELOG_TRY_ASSIGN(std::optional<InvalidBatch> next,
                       invalid_batch_at(segment, std::min(claimed, segment.size), expected));
    const bool is_boundary = next ? next->kind == InvalidReason::kCrc : claimed <= segment.size;
    if (!is_boundary && !has_usable_length(invalid)) return find_valid_crc(segment, invalid);
    ONCELOG_TRY_ASSIGN(const auto before,
                       find_batch_before(segment, invalid, claimed, is_boundary));
    if (before) return *before;
    if (!next) return std::min(claimed, segment.size);
    invalid = *std::move(next);
    if (!is_boundary && invalid.kind != InvalidReason::kZeros)
      return find_valid_crc(segment, invalid);
  }
  return segment.size;
}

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
