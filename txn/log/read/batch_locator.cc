// Scans from an index entry to an offset, resuming after corrupt batches.
#include "txn/log/read/batch_locator.h"

#include <algorithm>
#include <array>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "storage/base/crc32c.h"
#include "storage/base/endian.h"
#include "storage/format/batch_header.h"

namespace oncelog {
namespace {

/// Index entries to try before scanning from the start of the segment.
constexpr int kLocatorHintsMax = 2;
constexpr std::size_t kLocatorChunkBytes = 4096;
/// How far to search for the end of a batch whose length is corrupt.
constexpr std::int64_t kBatchEndSearchBytesMax = 1 << 20;

/// Whether the batch at `position` overlaps the one that was rejected for its offsets, yet would
/// fit between that one and its own successor. Either base offset may then be the corrupt one.
Result<bool> may_be_lowered(const BatchLocator& locator, File& file, Offset segment_base,
                            const InvalidBatch& rejected, std::int64_t position) {
  if (rejected.kind != InvalidReason::kOffsetOrder) return false;
  const auto scanner_at = [&](std::int64_t begin) {
    return SegmentScanner(file, {.begin = begin,
                                 .segment_base = segment_base,
                                 .headers_only = true,
                                 .chunk_bytes = kLocatorChunkBytes});
  };
  SegmentScanner before = scanner_at(rejected.position);
  ONCELOG_TRY(before.next());
  SegmentScanner scanner = scanner_at(position);
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
  const Offset end = before.next_offset();
  if (!batch || batch->header.base_offset >= end) return false;
  ONCELOG_TRY_ASSIGN(const Offset successor, locator.offset_at(batch->end()));
  return successor > end && successor - end > batch->header.last_offset_delta;
}

}  // namespace

/// A base offset can only be verified against the preceding batch.
OffsetIndexEntry BatchLocator::first_hint(const OffsetIndex& index, Offset offset,
                                          bool checks_offsets) {
  const OffsetIndexEntry hint = index.lookup(offset);
  return checks_offsets ? index.lookup(hint.offset - 1) : hint;
}

Result<BatchLocator::Location> BatchLocator::find(const OffsetIndex& index, Offset offset) const {
  OffsetIndexEntry hint = first_hint(index, offset, checks_offsets_);
  for (int i = 0; i < kLocatorHintsMax && hint.position > 0; ++i) {
    ONCELOG_TRY_ASSIGN(Found found, scan(hint.position, offset));
    const Location at = found.location;
    if (found.corruption) {
      // A valid CRC at the hint shows that the scan started at a batch boundary.
      if (verify_ && found.corruption->position > hint.position) {
        return skip_corruption(index, std::move(found), offset);
      }
    } else if (at.position < 0) {
      if (segment_.next_offset() <= offset) return at;
    } else if (at.position > hint.position || at.base_offset <= offset) {
      return at;
    }
    hint = index.lookup(hint.offset - 1);
  }
  ONCELOG_TRY_ASSIGN(Found found, scan(0, offset));
  return skip_corruption(index, std::move(found), offset);
}

Result<BatchLocator::Found> BatchLocator::scan(std::int64_t begin, Offset offset) const {
  SegmentScanner scanner(file_, {.begin = begin,
                                 .end = size_,
                                 .segment_base = segment_.base_offset(),
                                 .headers_only = !verify_,
                                 .chunk_bytes = kLocatorChunkBytes});
  while (true) {
    const Offset previous_end = scanner.next_offset();
    ONCELOG_TRY_ASSIGN(const Step step, next(scanner));
    if (!step.batch) return Found{{}, step.corruption};
    const BatchHeader& header = step.batch->header;
    if (header.last_offset() < offset) continue;
    const std::int64_t position = step.batch->position;
    const bool knows_previous = position > begin || position == 0;
    return Found{{position, header.base_offset, knows_previous ? previous_end : header.base_offset},
                 {}};
  }
}

Result<BatchLocator::Location> BatchLocator::skip_corruption(const OffsetIndex& index, Found found,
                                                             Offset offset) const {
  if (!found.corruption) return found.location;
  InvalidBatch first = *found.corruption;  // of the current run of corrupt batches
  while (found.corruption) {
    const std::int64_t position = found.corruption->position;
    const std::optional<OffsetIndexEntry> entry = index.first_from_position(position + 1);
    std::int64_t resume = entry ? std::min<std::int64_t>(entry->position, size_) : size_;
    if (verify_) {
      ONCELOG_TRY_ASSIGN(resume, end_of_corrupt_batch(position, resume));
    }
    if (resume == size_) return error_of(first);
    ONCELOG_TRY_ASSIGN(const bool is_suspect, may_be_lowered(*this, file_, segment_.base_offset(),
                                                             *found.corruption, resume));
    if (is_suspect) {
      found.corruption->position = resume;
      continue;
    }
    ONCELOG_TRY_ASSIGN(found, scan(resume, offset));
    if (found.location.position == resume && found.location.base_offset > offset) {
      return error_of(first);
    }
    if (found.corruption && found.corruption->position > resume) first = *found.corruption;
  }
  return found.location;
}

/// Uses the batch's own CRC or length, and returns `limit` if neither helps. Searching for the next
/// valid header instead could find a batch that is stored as the value of a record.
Result<std::int64_t> BatchLocator::end_of_corrupt_batch(std::int64_t position,
                                                        std::int64_t limit) const {
  std::vector<std::byte> memory(
      static_cast<std::size_t>(std::min(limit - position, kBatchEndSearchBytesMax)));
  ONCELOG_TRY_ASSIGN(const std::size_t got, file_.read_at(position, memory));
  const auto bytes = std::span<const std::byte>(memory).first(got);
  if (got < kBatchHeaderBytes) return limit;
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(bytes));
  std::uint32_t crc = 0;
  std::size_t hashed = batch_field::kCrc.end();
  for (std::size_t end = kBatchHeaderBytes; end <= got; ++end) {
    const std::size_t magic_at = end + batch_field::kMagic.offset;
    if (magic_at < got && bytes[magic_at] != std::byte{2}) continue;
    crc = crc32c(bytes.subspan(hashed, end - hashed), crc);
    hashed = end;
    if (crc == header.crc) return position + static_cast<std::int64_t>(end);
  }
  return header.batch_length > 0 ? std::min(position + header.size_bytes(), limit) : limit;
}

Result<Offset> BatchLocator::offset_at(std::int64_t position) const {
  if (position >= size_) return segment_.next_offset();
  std::array<std::byte, sizeof(Offset)> bytes{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, file_.read_at(position, bytes));
  return got == bytes.size() ? load_be<Offset>(bytes, 0) : segment_.next_offset();
}

Result<BatchLocator::Step> BatchLocator::next(SegmentScanner& scanner) const {
  const Offset expected = scanner.next_offset();
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
  if (!batch && !scanner.invalid_batch() && scanner.position() < size_) {
    return Step{
        {},
        InvalidBatch{InvalidReason::kTruncated, scanner.position(), expected,
                     "the file has lost its end; it had " + std::to_string(size_) + " bytes"}};
  }
  if (!batch) return Step{{}, scanner.invalid_batch()};
  if (!checks_offsets_ || batch->header.base_offset == expected) return Step{batch, {}};
  const std::span<const std::byte> after = scanner.buffered();
  ONCELOG_TRY_ASSIGN(const Offset successor, after.size() >= sizeof(Offset)
                                                 ? load_be<Offset>(after, 0)
                                                 : offset_at(batch->end()));
  if (!is_displaced(batch->header, expected, successor)) return Step{batch, {}};
  return Step{{},
              InvalidBatch{InvalidReason::kOffsetOrder, batch->position, expected,
                           "invalid base offset " + std::to_string(batch->header.base_offset) +
                               ": the batch must end before offset " + std::to_string(successor)}};
}

Error BatchLocator::error_of(const InvalidBatch& corruption) const {
  return make_error(ErrorCode::kDamaged, corruption.what)
      .at(file_.path(), corruption.position)
      .with_offset(corruption.expected_offset);
}

}  // namespace oncelog
