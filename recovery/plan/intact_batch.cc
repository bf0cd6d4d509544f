// Searches bytes for a batch with a valid CRC.
#include "recovery/plan/intact_batch.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "storage/base/endian.h"
#include "storage/format/batch_header.h"
#include "storage/format/legacy_batch.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

constexpr std::int64_t kIntactTailBytesMax = 64 << 20;
constexpr std::size_t kIntactHashBytesMax = std::size_t{1} << 30;
/// A batch ends in a zero header count, which may follow an empty key and value.
constexpr std::size_t kTrailingZerosTried = 8;

bool has_v2_crc(std::span<const std::byte> batch) {
  return batch.size() >= kBatchHeaderBytes &&
         batch_crc(batch) == load_be<std::uint32_t>(batch, batch_field::kCrc.offset);
}

/// The bytes that the length field claims; empty if they do not fit.
std::span<const std::byte> claimed_batch(std::span<const std::byte> bytes) {
  if (bytes.size() < batch_field::kMagic.end()) return {};
  const auto length = load_be<std::int32_t>(bytes, batch_field::kBatchLength.offset);
  if (length < kLegacySizeMinV0) return {};
  const std::size_t size = static_cast<std::size_t>(length) + kBatchLogOverheadBytes;
  return bytes.first(size <= bytes.size() ? size : 0);
}

bool search_intact_batch(std::span<const std::byte> bytes) {
  std::size_t data_end = bytes.size();
  while (data_end > 0 && bytes[data_end - 1] == std::byte{0})
    --data_end;
  // The first batch may be intact except for its magic or its length.
  if (has_v2_crc(claimed_batch(bytes)) || has_v2_crc(bytes)) return true;
  const std::size_t end_max = std::min(bytes.size(), data_end + kTrailingZerosTried);
  for (std::size_t end = data_end; end < end_max; ++end) {
    if (has_v2_crc(bytes.first(end))) return true;
  }
  std::size_t hashed = 0;
  for (std::size_t at = 0; at + batch_field::kMagic.offset < data_end; ++at) {
    const int magic = std::to_integer<int>(bytes[at + batch_field::kMagic.offset]);
    if (magic > 2) continue;
    const std::span<const std::byte> batch = claimed_batch(bytes.subspan(at));
    if (batch.empty()) continue;
    if (magic < 2) {
      const Result<LegacyBatchView> entry = LegacyBatchView::parse(batch);
      if (!entry.ok()) continue;
      if (entry->crc_matches()) return true;
    } else if (has_v2_crc(batch)) {
      return true;
    }
    hashed += batch.size();
    if (hashed > kIntactHashBytesMax) return true;
  }
  return false;
}

Result<bool> search_segment_tail(const OpenSegment& segment, std::int64_t position) {
  if (position >= segment.size) return false;
  if (segment.size - position > kIntactTailBytesMax) {
    SegmentScanner scanner(*segment.log, {.begin = position, .end = segment.size});
    ONCELOG_TRY(scanner.next().status());
    return !scanner.invalid_batch() || scanner.invalid_batch()->kind != InvalidReason::kZeros;
  }
  std::vector<std::byte> bytes(static_cast<std::size_t>(segment.size - position));
  ONCELOG_TRY_ASSIGN(const std::size_t got, segment.log->read_at(position, bytes));
  return search_intact_batch(std::span(bytes).first(got));
}

}  // namespace

Result<bool> may_hold_intact_batch(std::span<const OpenSegment> segments, std::int64_t position) {
  for (const OpenSegment& segment : segments) {
    ONCELOG_TRY_ASSIGN(const bool found, search_segment_tail(segment, position));
    if (found) return true;
    position = 0;
  }
  return false;
}

}  // namespace oncelog
