// Looks one batch ahead of an offset gap.
#include "recovery/analysis/raised_offset.h"

#include <array>
#include <span>

#include "storage/base/endian.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSmallestSectorBytes = 512;
constexpr std::int64_t kOffsetFieldBytes = sizeof(Offset);

/// If a power loss keeps only the second of two sectors, it zeroes the first bytes of a base offset
/// that spans both, and the batch's CRC is still valid.
bool may_be_torn(Offset base_offset, std::int64_t position) {
  const std::int64_t lost = kSmallestSectorBytes - position % kSmallestSectorBytes;
  return lost < kOffsetFieldBytes && (base_offset >> (8 * (kOffsetFieldBytes - lost))) == 0;
}

/// A compacted log has a gap before most batches, so this avoids a read where it can.
Result<Offset> next_offset_field(File& log, const SegmentScanner& scanner) {
  std::array<std::byte, kOffsetFieldBytes> field{};
  if (scanner.buffered().size() >= field.size()) return load_be<Offset>(scanner.buffered(), 0);
  ONCELOG_TRY(log.read_at(scanner.position(), field).status());
  return load_be<Offset>(field, 0);
}

}  // namespace

Result<std::optional<RaisedOffset>> find_raised_offset(const OpenSegment& segment,
                                                       const SegmentScanner& scanner,
                                                       const ScannedBatch& batch, Offset expected) {
  const std::optional<RaisedOffset> none;
  if (scanner.end() - batch.end() < kOffsetFieldBytes) return none;
  ONCELOG_TRY_ASSIGN(const Offset field, next_offset_field(*segment.log, scanner));
  if (field >= batch.header.next_offset() || may_be_torn(field, batch.end())) return none;
  SegmentScanner ahead(*segment.log,
                       {.begin = batch.end(),
                        .end = scanner.end(),
                        .segment_base = segment.base_offset,
                        .expected_offset = expected + batch.header.last_offset_delta + 1});
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> next, ahead.next());
  if (!next) return none;
  return std::optional(RaisedOffset{{InvalidReason::kOffsetOrder, batch.position, expected,
                                     "the base offset of this batch or the next one is corrupt"},
                                    batch.end()});
}

}  // namespace oncelog
