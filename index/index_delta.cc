// Encodes and applies the records of oncelog.index-delta.
#include "index/index_delta.h"

#include "storage/base/assert.h"
#include "storage/base/endian.h"

namespace oncelog {
namespace {

// Positions in a record, whose checksum is at 0 and covers the rest.
constexpr std::size_t kDeltaPreviousAt = 8;
constexpr std::size_t kDeltaChainAt = 16;
constexpr std::size_t kDeltaOffsetsAt = 32;
constexpr std::size_t kDeltaTimesAt = 40;
constexpr std::size_t kDeltaEntriesAt = 48;

/// The entries of one index in a record.
struct DeltaRange {
  std::size_t first = 0;
  std::size_t count = 0;

  static DeltaRange load(std::span<const std::byte> record, std::size_t at) {
    return {load_be<std::uint32_t>(record, at), load_be<std::uint32_t>(record, at + 4)};
  }
  void store(std::span<std::byte> record, std::size_t at) const {
    store_be(record, at, static_cast<std::uint32_t>(first));
    store_be(record, at + 4, static_cast<std::uint32_t>(count));
  }
  std::size_t end() const { return first + count; }
};

template <class Index>
DeltaRange unstored_range(const Index& index, std::size_t first, Offset last_offset) {
  DeltaRange range{first};
  while (range.end() < index.size() && index.entry(range.end()).offset <= last_offset)
    ++range.count;
  return range;
}

std::size_t delta_record_bytes(const DeltaRange& offsets, const DeltaRange& times) {
  return kDeltaEntriesAt + offsets.count * kOffsetIndexEntryBytes +
         times.count * kTimeIndexEntryBytes;
}

/// False if `index` ends before `position`.
bool continue_index(std::vector<std::byte>& index, std::size_t position,
                    std::span<const std::byte> entries) {
  if (index.size() < position) return false;
  index.resize(position);
  index.insert(index.end(), entries.begin(), entries.end());
  return true;
}

}  // namespace

std::vector<std::byte> encode_index_delta(const OffsetIndex& offsets, const TimeIndex& times,
                                          const SidecarSegment& checkpoint, StoredIndexes& stored) {
  const Offset base = checkpoint.base_offset;
  ONCELOG_ASSERT(stored.base_offset == base && offsets.base_offset() == base);
  const DeltaRange new_offsets =
      unstored_range(offsets, stored.offset_entries, checkpoint.last_offset);
  const DeltaRange new_times = unstored_range(times, stored.time_entries, checkpoint.last_offset);
  if (stored.delta_bytes == 0 && new_offsets.count == 0) return {};

  std::vector<std::byte> record(delta_record_bytes(new_offsets, new_times));
  store_be(record, kDeltaPreviousAt, stored.delta_hash);
  store_be(record, kDeltaChainAt, checkpoint.headers_hash.high);
  store_be(record, kDeltaChainAt + 8, checkpoint.headers_hash.low);
  new_offsets.store(record, kDeltaOffsetsAt);
  new_times.store(record, kDeltaTimesAt);
  std::size_t at = kDeltaEntriesAt;
  for (std::size_t i = new_offsets.first; i < new_offsets.end(); ++i) {
    const OffsetIndexEntry entry = offsets.entry(i);
    store_be(record, at, static_cast<std::int32_t>(entry.offset - base));
    store_be(record, at + 4, static_cast<std::int32_t>(entry.position));
    at += kOffsetIndexEntryBytes;
  }
  for (std::size_t i = new_times.first; i < new_times.end(); ++i) {
    const TimeIndexEntry entry = times.entry(i);
    store_be(record, at, entry.timestamp);
    store_be(record, at + 8, static_cast<std::int32_t>(entry.offset - base));
    at += kTimeIndexEntryBytes;
  }
  // The base offset is mixed in, because the entries are relative to it.
  const std::uint64_t hash =
      xxh3_64(std::span(record).subspan(kDeltaPreviousAt)) ^ static_cast<std::uint64_t>(base);
  store_be(record, 0, hash);
  stored = {base, new_offsets.end(), new_times.end(), stored.delta_bytes + std::ssize(record),
            hash};
  return record;
}

std::optional<StoredIndexes> apply_index_delta(std::span<const std::byte> delta,
                                               const SidecarSegment& checkpoint,
                                               IndexBytes& indexes) {
  const Offset base = checkpoint.base_offset;
  for (StoredIndexes stored; delta.size() >= kDeltaEntriesAt;) {
    const DeltaRange offsets = DeltaRange::load(delta, kDeltaOffsetsAt);
    const DeltaRange times = DeltaRange::load(delta, kDeltaTimesAt);
    if (delta_record_bytes(offsets, times) > delta.size()) break;
    const auto record = delta.first(delta_record_bytes(offsets, times));
    delta = delta.subspan(record.size());
    const std::uint64_t hash =
        xxh3_64(record.subspan(kDeltaPreviousAt)) ^ static_cast<std::uint64_t>(base);
    const bool is_next =
        load_be<std::uint64_t>(record) == hash &&
        load_be<std::uint64_t>(record, kDeltaPreviousAt) == stored.delta_hash &&
        continue_index(indexes.offsets, offsets.first * kOffsetIndexEntryBytes,
                       record.subspan(kDeltaEntriesAt, offsets.count * kOffsetIndexEntryBytes)) &&
        continue_index(indexes.times, times.first * kTimeIndexEntryBytes,
                       record.last(times.count * kTimeIndexEntryBytes));
    if (!is_next) break;
    stored = {base, offsets.end(), times.end(), stored.delta_bytes + std::ssize(record), hash};
    if (load_be<std::uint64_t>(record, kDeltaChainAt) == checkpoint.headers_hash.high &&
        load_be<std::uint64_t>(record, kDeltaChainAt + 8) == checkpoint.headers_hash.low)
      return stored;
  }
  return std::nullopt;
}

}  // namespace oncelog
