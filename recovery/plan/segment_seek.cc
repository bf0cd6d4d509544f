// Searches a segment's indexes, in memory or in their files, and checks the entries that it finds.
#include "recovery/plan/segment_seek.h"

#include <algorithm>
#include <array>
#include <memory>
#include <span>
#include <string>

#include "storage/base/endian.h"
#include "storage/segment/file_names.h"

namespace oncelog {
namespace {

/// The last entry of an index file for which `precedes` holds. Most searches are for the end, so
/// that is tried first. Kafka's preallocated slots of zeros count as past every target.
template <std::size_t EntryBytes, class Precedes>
std::optional<std::array<std::byte, EntryBytes>> search_index_file(FileSystem& files,
                                                                   const IndexedSegment& segment,
                                                                   FileKind kind,
                                                                   const Precedes& precedes) {
  using Entry = std::array<std::byte, EntryBytes>;
  constexpr auto kStride = static_cast<std::int64_t>(EntryBytes);
  const std::string& log_path = segment.log.path();
  const std::size_t name_begin = log_path.rfind('/') + 1;
  // The index next to a .log.swap file belongs to the segment that it replaces.
  if (log_path.substr(name_begin) != file_name(FileKind::kLog, segment.base_offset))
    return std::nullopt;
  const auto file = files.open(
      log_path.substr(0, name_begin) + file_name(kind, segment.base_offset), OpenMode::kRead);
  const Result<FileStat> stat = file.ok() ? (*file)->stat() : file.error();
  if (!stat.ok()) return std::nullopt;
  std::optional<Entry> found;
  std::int64_t low = 0;
  std::int64_t high = stat->size / kStride;
  for (std::int64_t slot = high - 1; low < high; slot = low + (high - low) / 2) {
    Entry entry{};
    const Result<std::size_t> got = (*file)->read_at(slot * kStride, entry);
    if (!got.ok() || *got < EntryBytes) return std::nullopt;
    if ((slot == 0 || entry != Entry{}) && precedes(entry)) {
      found = entry;
      low = slot + 1;
    } else {
      high = slot;
    }
  }
  return found;
}

/// The last entry whose offset is at most `offset`. REQUIRES: that is not below the base offset.
OffsetIndexEntry find_offset_entry(FileSystem& files, const IndexedSegment& segment,
                                   Offset offset) {
  if (segment.offset_index != nullptr) return segment.offset_index->lookup(offset);
  const Offset base = segment.base_offset;
  const auto entry = search_index_file<kOffsetIndexEntryBytes>(
      files, segment, FileKind::kOffsetIndex, [&](std::span<const std::byte> bytes) {
        return load_be<std::int32_t>(bytes, 0) <= offset - base;
      });
  if (!entry) return {base, 0};
  return {base + load_be<std::int32_t>(*entry, 0), load_be<std::int32_t>(*entry, 4)};
}

SegmentScanner scan_headers_from(const IndexedSegment& segment, std::int64_t position,
                                 std::size_t chunk_bytes) {
  return {segment.log,
          {.begin = position,
           .end = segment.size,
           .segment_base = segment.base_offset,
           .headers_only = true,
           .chunk_bytes = chunk_bytes}};
}

std::int64_t position_for_offset(FileSystem& files, const IndexedSegment& segment, Offset offset) {
  if (offset <= segment.base_offset) return 0;
  // An entry names the last offset of its batch, so the one at or below `offset` - 1 is safe.
  const OffsetIndexEntry entry = find_offset_entry(files, segment, offset - 1);
  if (entry.position <= 0) return 0;
  SegmentScanner scanner = scan_headers_from(segment, entry.position, kBatchHeaderBytes);
  const auto batch = scanner.next();
  const bool agrees = batch.ok() && *batch && (*batch)->header.last_offset() <= entry.offset;
  return agrees ? entry.position : 0;
}

std::int64_t position_for_time(FileSystem& files, const IndexedSegment& segment,
                               TimestampMs timestamp) {
  constexpr std::size_t kChunkBytes = 8 << 10;
  const std::optional<TimeIndexEntry> entry = find_time_entry(files, segment, timestamp);
  if (!entry) return 0;
  SegmentScanner scanner =
      scan_headers_from(segment, position_for_offset(files, segment, entry->offset), kChunkBytes);
  for (;;) {
    const auto batch = scanner.next();
    if (!batch.ok() || !*batch) return 0;
    const BatchHeader& header = (*batch)->header;
    if (header.last_offset() >= entry->offset)
      return header.max_timestamp == entry->timestamp ? (*batch)->position : 0;
  }
}

}  // namespace

IndexedSegment indexed_segment(File& log, const LoadedSegment& segment) {
  return {log, segment.summary.base_offset, segment.summary.size, segment.offset_index.get(),
          segment.time_index.get()};
}

std::optional<TimeIndexEntry> find_time_entry(FileSystem& files, const IndexedSegment& segment,
                                              TimestampMs timestamp) {
  if (timestamp <= 0) return std::nullopt;
  if (segment.time_index != nullptr) {
    const TimeIndexEntry entry = segment.time_index->lookup(timestamp - 1);
    return entry.timestamp < 0 ? std::nullopt : std::optional(entry);
  }
  const auto entry = search_index_file<kTimeIndexEntryBytes>(
      files, segment, FileKind::kTimeIndex,
      [&](std::span<const std::byte> bytes) { return load_be<TimestampMs>(bytes, 0) < timestamp; });
  if (!entry) return std::nullopt;
  const auto relative_offset = load_be<std::int32_t>(*entry, 8);
  if (relative_offset > INT64_MAX - segment.base_offset) return std::nullopt;
  return TimeIndexEntry{load_be<TimestampMs>(*entry, 0), segment.base_offset + relative_offset};
}

std::int64_t find_position(FileSystem& files, const IndexedSegment& segment,
                           const SeekTarget& target) {
  return std::max(position_for_offset(files, segment, target.offset),
                  position_for_time(files, segment, target.timestamp));
}

Result<LogWalk> start_walk(FileSystem& files, const LoadedLog& log, LogWalk::Options options) {
  const auto after =
      std::ranges::upper_bound(log.segments, options.from, {},
                               [](const LoadedSegment& one) { return one.summary.base_offset; });
  if (after != log.segments.begin() && !after[-1].log_file.empty()) {
    ONCELOG_TRY_ASSIGN(const std::shared_ptr<File> file,
                       files.open(log.directory + '/' + after[-1].log_file, OpenMode::kRead));
    options.begin = find_position(files, indexed_segment(*file, after[-1]), {options.from});
  }
  return LogWalk(files, files_of(log), options);
}

}  // namespace oncelog
