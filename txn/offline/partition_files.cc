// Lists a partition's files, and decodes indexes and snapshots without comparing them with the log.
#include "oncelog/partition_files.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "index/offset_index.h"
#include "index/producer_snapshot.h"
#include "index/time_index.h"
#include "index/txn_index.h"
#include "recovery/inspect/verify.h"
#include "recovery/inspect/verify_file.h"
#include "storage/base/endian.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"
#include "txn/offline/offline_state.h"
#include "txn/offline/segment_view.h"

namespace oncelog {
namespace {

using EntryBytes = std::span<const std::byte>;

FileKind file_kind_of(PartitionFileKind kind) {
  switch (kind) {
    case PartitionFileKind::kLog:
      break;
    case PartitionFileKind::kOffsetIndex:
      return FileKind::kOffsetIndex;
    case PartitionFileKind::kTimeIndex:
      return FileKind::kTimeIndex;
    case PartitionFileKind::kTxnIndex:
      return FileKind::kTxnIndex;
    case PartitionFileKind::kSnapshot:
      return FileKind::kSnapshot;
  }
  return FileKind::kLog;
}

/// Wraps instead of overflowing, because a corrupt entry can hold any value.
Offset absolute_offset(const PartitionFile& file, std::int32_t relative) {
  return static_cast<Offset>(static_cast<std::uint64_t>(file.base_offset) +
                             static_cast<std::uint64_t>(std::int64_t{relative}));
}

/// The entries up to the last non-zero one. A file with a single slot of zeros is not preallocated:
/// it holds the entry (base offset, 0).
std::size_t used_slots(EntryBytes bytes, std::size_t entry_bytes) {
  const std::size_t slots = bytes.size() / entry_bytes;
  if (slots == 1) return slots;
  std::size_t end = slots * entry_bytes;
  while (end > 0 && bytes[end - 1] == std::byte{0})
    --end;
  return (end + entry_bytes - 1) / entry_bytes;
}

template <class Row, class Decode>
Result<IndexContents<Row>> read_rows(FileSystem& files, const PartitionFile& file,
                                     std::size_t entry_bytes, const Decode& decode) {
  ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(files, file.path, kSegmentBytesMax + 1));
  IndexContents<Row> out;
  const std::size_t count = used_slots(bytes, entry_bytes);
  out.entries.reserve(count);
  for (std::size_t i = 0; i < count; ++i)
    out.entries.push_back(decode(EntryBytes(bytes).subspan(i * entry_bytes, entry_bytes)));
  if (const std::size_t rest = bytes.size() % entry_bytes; rest != 0)
    out.partial_entry_position = static_cast<std::int64_t>(bytes.size() - rest);
  return out;
}

Offset first_offset_in(FileSystem& files, const std::string& segment) {
  const auto file = files.open(segment, OpenMode::kRead);
  if (!file.ok()) return 0;
  // A compressed message set of magic 0 or 1 starts with its last offset, so it must be decoded.
  SegmentScanner scanner(**file, {.headers_only = true, .allow_overflow = true});
  if (const auto batch = scanner.next(); batch.ok() && *batch) return (*batch)->header.base_offset;
  return 0;
}

bool is_growing(FileSystem& files, const PartitionFile& file) {
  const auto partition = find_partition(files, file.path.substr(0, file.path.rfind('/')));
  if (!partition.ok() || !partition->in_use) return false;
  const auto segments = list_partition_files(files, partition->path, PartitionFileKind::kLog);
  return segments.ok() && !segments->empty() && segments->back().base_offset == file.base_offset;
}

/// Lists `directory`, and names its files as entries of `shown`.
Result<std::vector<PartitionFile>> list_files_of_kind(FileSystem& files,
                                                      const std::string& directory,
                                                      const std::string& shown,
                                                      PartitionFileKind kind) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(directory));
  std::vector<PartitionFile> out;
  for (const DirEntry& entry : entries) {
    const auto name = parse_file_name(entry.name);
    if (entry.type != FileType::kRegular || !name) continue;
    if (name->kind != file_kind_of(kind) || name->stage != FileStage::kLive) continue;
    const auto stat = files.stat(directory + '/' + entry.name);
    if (!stat.ok() && stat.error().code == ErrorCode::kNotFound) continue;  // deleted concurrently
    ONCELOG_TRY(stat.status());
    out.push_back({shown + '/' + entry.name, name->base_offset, stat->size});
  }
  return out;
}

}  // namespace

Result<IdentifiedFile> identify_file(FileSystem& files, const std::string& path) {
  using enum PartitionFileKind;
  IdentifiedFile out;
  ONCELOG_TRY_ASSIGN(out.file.path, files.absolute_path(path));
  ONCELOG_TRY_ASSIGN(const SegmentView viewed, view_segment(files, out.file.path));
  ONCELOG_TRY_ASSIGN(const FileStat stat, viewed.view.files().stat(viewed.path));
  if (stat.type != FileType::kRegular)
    return make_error(ErrorCode::kInvalidArgument, "not a regular file").at(path);
  out.file.size = stat.size;
  std::string_view live = out.file.path;
  for (const FileStage stage : {FileStage::kDeleted, FileStage::kCleaned, FileStage::kSwap}) {
    if (live.ends_with(suffix_of(stage))) live.remove_suffix(suffix_of(stage).size());
  }
  if (live.ends_with(".checkpoint")) return out;
  for (const PartitionFileKind kind : {kLog, kOffsetIndex, kTimeIndex, kTxnIndex, kSnapshot}) {
    if (!live.ends_with(suffix_of(file_kind_of(kind)))) continue;
    const auto numbered = parse_file_name(out.file.name().substr(0, 20).append(".log"));
    const std::string segment =
        kind == kLog ? out.file.path : std::string(live.substr(0, live.rfind('.'))).append(".log");
    out.kind = kind;
    out.file.base_offset = numbered ? numbered->base_offset : first_offset_in(files, segment);
    out.growing = is_growing(files, out.file);
    return out;
  }
  return make_error(ErrorCode::kInvalidArgument,
                    "not a directory or a .log, .index, .timeindex, .txnindex, .snapshot or "
                    ".checkpoint file")
      .at(path);
}

Result<VerifyReport> verify_file(FileSystem& files, const std::string& path,
                                 const VerifyOptions& options) {
  ONCELOG_TRY_ASSIGN(const IdentifiedFile found, identify_file(files, path));
  const PartitionFile& file = found.file;
  ONCELOG_TRY_ASSIGN(const SegmentView viewed, view_segment(files, file.path));
  ONCELOG_TRY_ASSIGN(VerifyReport report, verify_single_file(viewed.view.files(),
                                                             {viewed.path, file_kind_of(found.kind),
                                                              file.base_offset, found.growing},
                                                             options));
  report.directory.path = file.path.substr(0, file.path.rfind('/'));
  add_journal_finding(viewed.journal_corruption, report);
  return report;
}

std::string PartitionFile::name() const {
  return path.substr(path.rfind('/') + 1);
}

Result<std::vector<PartitionFile>> list_partition_files(FileSystem& files,
                                                        const std::string& directory,
                                                        PartitionFileKind kind) {
  if (kind != PartitionFileKind::kLog) return list_files_of_kind(files, directory, directory, kind);
  ONCELOG_TRY_ASSIGN(const auto partition, find_journaled_partition(files, directory));
  if (!partition) return list_files_of_kind(files, directory, directory, kind);
  ONCELOG_TRY_ASSIGN(const PartitionView view, PartitionView::open(files, *partition));
  return list_files_of_kind(view.files(), partition->path, directory, kind);
}

Result<IndexContents<OffsetIndexRow>> read_offset_index_file(FileSystem& files,
                                                             const PartitionFile& file) {
  return read_rows<OffsetIndexRow>(files, file, kOffsetIndexEntryBytes, [&](EntryBytes entry) {
    return OffsetIndexRow{absolute_offset(file, load_be<std::int32_t>(entry, 0)),
                          load_be<std::int32_t>(entry, 4)};
  });
}

Result<IndexContents<TimeIndexRow>> read_time_index_file(FileSystem& files,
                                                         const PartitionFile& file) {
  return read_rows<TimeIndexRow>(files, file, kTimeIndexEntryBytes, [&](EntryBytes entry) {
    return TimeIndexRow{load_be<std::int64_t>(entry, 0),
                        absolute_offset(file, load_be<std::int32_t>(entry, 8))};
  });
}

Result<IndexContents<TxnIndexRow>> read_txn_index_file(FileSystem& files,
                                                       const PartitionFile& file) {
  return read_rows<TxnIndexRow>(files, file, kTxnIndexEntryBytes, [](EntryBytes entry) {
    return TxnIndexRow{load_be<std::int16_t>(entry, 0),
                       {load_be<std::int64_t>(entry, 2), load_be<std::int64_t>(entry, 10),
                        load_be<std::int64_t>(entry, 18), load_be<std::int64_t>(entry, 26)}};
  });
}

Result<std::vector<ProducerInfo>> read_snapshot_file(FileSystem& files, const PartitionFile& file) {
  auto entries = load_producer_snapshot(files, file.path, std::numeric_limits<Offset>::max());
  if (!entries.ok()) return std::move(entries).error().at(file.path);
  std::vector<ProducerInfo> out;
  out.reserve(entries->size());
  for (const auto& [producer_id, entry] : *entries)
    out.push_back(describe_producer(producer_id, entry));
  return out;
}

}  // namespace oncelog
