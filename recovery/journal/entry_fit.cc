// Distinguishes an interrupted write of an entry from the batches of another history.
#include "recovery/journal/entry_fit.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>

#include "storage/format/batch_header.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {
namespace {

bool is_prefix_of(std::span<const std::byte> prefix, std::span<const std::byte> whole) {
  return prefix.empty() || std::memcmp(prefix.data(), whole.data(), prefix.size()) == 0;
}

Result<std::optional<BatchHeader>> valid_batch_at(File& segment, Offset base,
                                                  std::int64_t position) {
  SegmentScanner scanner(segment,
                         {.begin = position, .segment_base = base, .chunk_bytes = 16 << 10});
  ONCELOG_TRY_ASSIGN(const std::optional<ScannedBatch> batch, scanner.next());
  return batch ? std::optional(batch->header) : std::nullopt;
}

/// `stored` is at `position`, and differs from the batch with the header `wanted`.
Result<bool> is_other_batch(const BatchHeader& wanted, std::span<const std::byte> stored,
                            File& segment, Offset base, std::int64_t position) {
  const Result<BatchHeader> found = decode_header(stored);
  if (!found.ok() || found->batch_length <= 0) return false;
  ONCELOG_TRY_ASSIGN(const auto here, valid_batch_at(segment, base, position));
  // The CRC does not cover the base offset, whose first bytes may be in a sector that was lost.
  if (here) return here->crc != wanted.crc || here->base_offset >= wanted.base_offset;
  if (found->batch_length == wanted.batch_length || found->crc == wanted.crc) return false;
  // A corrupt batch of another size may be followed by valid ones.
  const std::int64_t end = position + found->size_bytes();
  ONCELOG_TRY_ASSIGN(const FileStat stat, segment.stat());
  if (end >= stat.size) return false;
  ONCELOG_TRY_ASSIGN(const auto next, valid_batch_at(segment, base, end));
  return next.has_value();
}

}  // namespace

Result<EntryFit> fit_of(const JournalEntry& entry, std::span<const std::byte> stored,
                        File& segment) {
  if (is_prefix_of(stored, entry.batches))
    return stored.size() == entry.batches.size() ? EntryFit::kEqual : EntryFit::kIncomplete;
  for (std::size_t at = 0; at < stored.size();) {
    const BatchHeader wanted = decode_header(entry.batches.subspan(at)).value();
    const auto part = stored.subspan(
        at, std::min(static_cast<std::size_t>(wanted.size_bytes()), stored.size() - at));
    if (!is_prefix_of(part, entry.batches.subspan(at))) {
      ONCELOG_TRY_ASSIGN(const bool is_other,
                         is_other_batch(wanted, part, segment, entry.segment_base,
                                        entry.position + static_cast<std::int64_t>(at)));
      if (is_other) return EntryFit::kOtherBatch;
    }
    at += part.size();
  }
  const bool has_only_holes =
      std::equal(stored.begin(), stored.end(), entry.batches.begin(),
                 [](std::byte old, std::byte next) { return old == next || old == std::byte{0}; });
  return has_only_holes ? EntryFit::kIncomplete : EntryFit::kInvalid;
}

Result<bool> continues_segment(const JournalEntry& entry, File& segment) {
  if (entry.previous_position < 0) return entry.position == 0;
  std::array<std::byte, kBatchHeaderBytes> bytes{};
  ONCELOG_TRY_ASSIGN(const std::size_t got, segment.read_at(entry.previous_position, bytes));
  if (got < bytes.size()) return false;
  ONCELOG_TRY_ASSIGN(const BatchHeader header, decode_header(bytes));
  return header.crc == entry.previous_crc &&
         entry.previous_position + header.size_bytes() == entry.position &&
         header.base_offset < decode_header(entry.batches).value().base_offset;
}

}  // namespace oncelog
