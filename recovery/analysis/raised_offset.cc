// Looks one batch ahead of an offset gap.
#include "recovery/analysis/raised_offset.h"

#include <array>
#include <span>
#include <string>
#include <utility>

#include "storage/base/endian.h"

namespace oncelog {
namespace {

constexpr std::int64_t kSmallestSectorBytes = 512;
constexpr std::int64_t kOffsetFieldBytes = sizeof(Offset);

/// If a power loss keeps only the second of two sectors, it zeroes the first bytes of a base offset
/// that spans both, and the batch's CRC is still valid.
bool may_be_torn(Offset base_offset, const ScannedBatch& previous) {
  const std::int64_t lost = kSmallestSectorBytes - previous.end() % kSmallestSectorBytes;
  if (lost >= kOffsetFieldBytes) return false;
  const std::int64_t kept_bits = 8 * (kOffsetFieldBytes - lost);
  return (base_offset >> kept_bits) == 0 && (previous.header.next_offset() >> kept_bits) != 0;
}

/// A compacted log has a gap before most batches, so this avoids a read where it can.
Result<Offset> next_offset_field(File& log, const SegmentScanner& scanner) {
  std::array<std::byte, kOffsetFieldBytes> field{};
  if (scanner.buffered().size() >= field.size()) return load_be<Offset>(scanner.buffered(), 0);
  ONCELOG_TRY(log.read_at(scanner.position(), field).status());
  return load_be<Offset>(field, 0);
}

}  // namespace

Result<std::optional<RaisedOffset>> find_raised_offset(const RecoveryPlan& plan, std::size_t i,
                                                       const SegmentScanner& scanner,
                                                       const ScannedBatch& batch, Offset expected) {
  const std::optional<RaisedOffset> none;
  const OpenSegment& segment = plan.segments[i].open;
  if (scanner.end() - batch.end() < kOffsetFieldBytes) return none;
  ONCELOG_TRY_ASSIGN(const Offset field, next_offset_field(*segment.log, scanner));
  if (field >= batch.header.next_offset()) return none;
  const Offset end_without_gap = expected + batch.header.last_offset_delta + 1;
  // A torn write is unlikely to close the gap exactly, and a refusal loses no record.
  if (!plan.checkpointed.clean && field != end_without_gap && may_be_torn(field, batch))
    return none;
  SegmentScanner ahead(*segment.log, {.begin = batch.end(),
                                      .end = scanner.end(),
                                      .segment_base = segment.base_offset,
                                      .expected_offset = end_without_gap});
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> next, ahead.next());
  if (!next) return none;
  std::string what = "the batch starts at offset " + std::to_string(batch.header.base_offset) +
                     " and the next one at " + std::to_string(next->header.base_offset) +
                     ", so one of these base offsets is corrupt";
  return std::optional(RaisedOffset{
      {InvalidReason::kOffsetOrder, batch.position, expected, std::move(what)}, next->end()});
}

}  // namespace oncelog
