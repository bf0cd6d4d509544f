// Encodes and applies the records that follow a sidecar.
#include "index/sidecar_file.h"

#include <algorithm>
#include <utility>

#include "index/legacy/append_times.h"
#include "storage/base/assert.h"
#include "storage/base/endian.h"

namespace oncelog {
namespace {

// Positions in a record, whose checksum is at 0.
constexpr std::size_t kRecordFirstAt = 8;
constexpr std::size_t kRecordCountsAt = 16;
constexpr std::size_t kRecordStateBytesAt = 24;
constexpr std::size_t kRecordEntriesAt = 28;
/// A state of this size is a log start offset. Every checkpoint is larger.
constexpr std::size_t kStartStateBytes = sizeof(Offset);

EntryCounts load_entry_counts(std::span<const std::byte> record, std::size_t at) {
  return {load_be<std::uint32_t>(record, at), load_be<std::uint32_t>(record, at + 4)};
}

void store_entry_counts(std::span<std::byte> record, std::size_t at, const EntryCounts& counts) {
  store_be(record, at, static_cast<std::uint32_t>(counts.offsets));
  store_be(record, at + 4, static_cast<std::uint32_t>(counts.times));
}

std::size_t state_position(const EntryCounts& counts) {
  return kRecordEntriesAt + counts.offsets * kOffsetIndexEntryBytes +
         counts.times * kTimeIndexEntryBytes;
}

std::uint64_t chained_hash(std::span<const std::byte> record, const StoredSidecar& before) {
  return xxh3_64(record.subspan(kRecordFirstAt)) + before.hash;
}

std::uint64_t layout_hash(const Sidecar& sidecar) {
  Sidecar layout;
  layout.sealed = sidecar.sealed;
  layout.replaced = sidecar.replaced;
  layout.active.segment.base_offset = sidecar.active.segment.base_offset;
  layout.active.unsynced_bytes_max = sidecar.active.unsynced_bytes_max;
  return xxh3_64(encode_sidecar(layout));
}

StoredSidecar without_records(const Sidecar& sidecar, std::span<const std::byte> encoded) {
  return {.bytes = std::ssize(encoded),
          .hash = xxh3_64(encoded),
          .layout = layout_hash(sidecar),
          .base_offset = sidecar.active.segment.base_offset};
}

void pass_record(std::span<const std::byte> record, StoredSidecar& stored) {
  const EntryCounts counts = load_entry_counts(record, kRecordCountsAt);
  stored.bytes += std::ssize(record);
  const std::uint32_t state_bytes = load_be<std::uint32_t>(record, kRecordStateBytesAt);
  stored.state_bytes += state_bytes == kStartStateBytes ? std::ssize(record) : state_bytes;
  stored.hash = load_be<std::uint64_t>(record);
  stored.entries.offsets += counts.offsets;
  stored.entries.times += counts.times;
}

template <class Index>
std::size_t count_unstored(const Index* index, std::size_t first, Offset last_offset) {
  std::size_t end = first;
  while (index != nullptr && end < index->size() && index->entry(end).offset <= last_offset)
    ++end;
  return end - first;
}

void store_entries(std::span<std::byte> record, const OffsetIndex& offsets,
                   const TimeIndex& times) {
  const EntryCounts first = load_entry_counts(record, kRecordFirstAt);
  const EntryCounts counts = load_entry_counts(record, kRecordCountsAt);
  const Offset base = offsets.base_offset();
  std::size_t at = kRecordEntriesAt;
  for (std::size_t i = 0; i < counts.offsets; ++i, at += kOffsetIndexEntryBytes) {
    const OffsetIndexEntry entry = offsets.entry(first.offsets + i);
    store_be(record, at, static_cast<std::int32_t>(entry.offset - base));
    store_be(record, at + 4, static_cast<std::int32_t>(entry.position));
  }
  for (std::size_t i = 0; i < counts.times; ++i, at += kTimeIndexEntryBytes) {
    const TimeIndexEntry entry = times.entry(first.times + i);
    store_be(record, at, entry.timestamp);
    store_be(record, at + 8, static_cast<std::int32_t>(entry.offset - base));
  }
}

/// Applies the record at the start of `rest`, or returns false if it is invalid.
bool apply_record(std::span<const std::byte> rest, SidecarFile& file) {
  if (rest.size() < kRecordEntriesAt) return false;
  const EntryCounts counts = load_entry_counts(rest, kRecordCountsAt);
  const std::size_t state_bytes = load_be<std::uint32_t>(rest, kRecordStateBytesAt);
  if (state_position(counts) + state_bytes > rest.size()) return false;
  const auto record = rest.first(state_position(counts) + state_bytes);
  if (load_be<std::uint64_t>(record) != chained_hash(record, file.stored)) return false;
  if (state_bytes == kStartStateBytes) {
    file.sidecar.log_start =
        std::max(file.sidecar.log_start, load_be<Offset>(record.last(state_bytes)));
  } else if (state_bytes > 0) {
    Result<Sidecar> state = decode_sidecar(record.last(state_bytes));
    if (!state.ok() || state->active.segment.base_offset != file.stored.base_offset) return false;
    state->sealed = std::move(file.sidecar.sealed);
    state->replaced = std::move(file.sidecar.replaced);
    file.sidecar = std::move(state).value();
  }
  if (const EntryCounts first = load_entry_counts(record, kRecordFirstAt);
      first != file.stored.entries) {
    file.stored.in_index_files = file.stored.entries = first;
    file.entries = {};
  }
  const auto offsets = record.subspan(kRecordEntriesAt, counts.offsets * kOffsetIndexEntryBytes);
  const auto times =
      record.subspan(kRecordEntriesAt + offsets.size(), counts.times * kTimeIndexEntryBytes);
  file.entries.offsets.insert(file.entries.offsets.end(), offsets.begin(), offsets.end());
  file.entries.times.insert(file.entries.times.end(), times.begin(), times.end());
  pass_record(record, file.stored);
  return true;
}

}  // namespace

bool StoredSidecar::needs_replacing() const {
  return bytes == 0 || state_bytes > std::max(kOutdatedBytesMin, bytes / 4 * 3);
}

bool StoredSidecar::can_append(const Sidecar& next) const {
  return !needs_replacing() && layout == layout_hash(next);
}

Result<SidecarFile> decode_sidecar_file(std::span<const std::byte> bytes) {
  std::size_t size = 0;
  ONCELOG_TRY_ASSIGN(Sidecar sidecar, decode_leading_sidecar(bytes, size));
  const StoredSidecar stored = without_records(sidecar, bytes.first(size));
  SidecarFile file{std::move(sidecar), stored};
  while (apply_record(bytes.subspan(size), file))
    size = static_cast<std::size_t>(file.stored.bytes);
  ProducerList& producers = file.sidecar.producers;
  const AppendTimes old =
      decode_append_times(bytes.subspan(size), file.stored.hash, producers.size());
  for (std::size_t i = 0; i < old.times.size(); ++i)
    producers[i].second.last_append_ms = old.times[i];
  file.has_invalid_end = size + old.bytes < bytes.size();
  return file;
}

SidecarWrite encode_sidecar_write(Sidecar sidecar, const OffsetIndex* offsets,
                                  const TimeIndex* times, StoredSidecar& stored) {
  const SidecarSegment& active = sidecar.active.segment;
  ONCELOG_ASSERT(offsets == nullptr || offsets->base_offset() == active.base_offset);
  SidecarWrite write;
  std::vector<std::byte> state;
  if (stored.can_append(sidecar)) {
    write.position = stored.bytes;
    sidecar.sealed.clear();
    sidecar.replaced.clear();
    state = encode_sidecar(sidecar);
  } else {
    const EntryCounts kept =
        stored.base_offset == active.base_offset ? stored.in_index_files : EntryCounts();
    write.bytes = encode_sidecar(sidecar);
    stored = without_records(sidecar, write.bytes);
    stored.in_index_files = stored.entries = kept;
  }
  const EntryCounts counts{count_unstored(offsets, stored.entries.offsets, active.last_offset),
                           count_unstored(times, stored.entries.times, active.last_offset)};
  if (!state.empty() || counts.offsets > 0) {
    std::vector<std::byte> record(state_position(counts));
    store_entry_counts(record, kRecordFirstAt, stored.entries);
    store_entry_counts(record, kRecordCountsAt, counts);
    store_be(record, kRecordStateBytesAt, static_cast<std::uint32_t>(state.size()));
    if (offsets != nullptr && times != nullptr) store_entries(record, *offsets, *times);
    record.insert(record.end(), state.begin(), state.end());
    store_be(record, 0, chained_hash(record, stored));
    pass_record(record, stored);
    write.bytes.insert(write.bytes.end(), record.begin(), record.end());
  }
  return write;
}

SidecarWrite encode_start_write(Offset log_start, StoredSidecar& stored) {
  ONCELOG_ASSERT(stored.bytes > 0 && log_start >= 0);
  SidecarWrite write{std::vector<std::byte>(kRecordEntriesAt + kStartStateBytes), stored.bytes};
  const std::span<std::byte> record(write.bytes);
  store_entry_counts(record, kRecordFirstAt, stored.entries);
  store_be(record, kRecordStateBytesAt, static_cast<std::uint32_t>(kStartStateBytes));
  store_be(record, kRecordEntriesAt, log_start);
  store_be(record, 0, chained_hash(record, stored));
  pass_record(record, stored);
  return write;
}

}  // namespace oncelog
