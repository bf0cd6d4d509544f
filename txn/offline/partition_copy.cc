// Copies a partition that another process may be writing to, retrying if its segments change.
#include "oncelog/partition_copy.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "oncelog/partition_files.h"

#include "index/derived_file.h"
#include "index/text_files.h"
#include "recovery/inspect/partition_directory.h"
#include "storage/format/batch_header.h"
#include "storage/segment/file_names.h"
#include "storage/segment/segment_scanner.h"
#include "txn/datadir/data_dir.h"
#include "txn/maintenance/log_copy.h"

namespace oncelog {
namespace {

constexpr int kCopyTriesMax = 20;
constexpr std::int64_t kEpochBytesMax = 1 << 24;

/// While a .log.swap file exists, the .log files alone may lack records.
Status require_no_swap(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(directory));
  for (const DirEntry& entry : entries) {
    const auto name = parse_file_name(entry.name);
    if (!name || name->kind != FileKind::kLog || name->stage != FileStage::kSwap) continue;
    return make_error(ErrorCode::kBusy,
                      "a compaction is unfinished; retry, or recover the log if its broker crashed")
        .at(directory + '/' + entry.name);
  }
  return {};
}

/// Sealed segments as they are; of the last one, the batches that are there by now.
Result<CopySource> source_of(FileSystem& files, const PartitionDirectory& partition) {
  CopySource source;
  source.name = *partition.name;
  source.directory = partition.path;
  ONCELOG_TRY_ASSIGN(const auto logs,
                     list_partition_files(files, partition.path, PartitionFileKind::kLog));
  ONCELOG_TRY(require_no_swap(files, partition.path));
  if (logs.empty())
    return make_error(ErrorCode::kNotFound, "there is no .log file").at(partition.path);
  for (const PartitionFile& log : logs)
    source.segments.push_back({log.base_offset, log.size});
  source.last_is_active = true;
  ONCELOG_TRY_ASSIGN(const auto active, files.open(logs.back().path, OpenMode::kRead));
  ScanOptions scan;
  scan.segment_base = logs.back().base_offset;
  SegmentScanner scanner(*active, scan);
  for (bool more = true; more;) {
    ONCELOG_TRY_ASSIGN(const auto batch, scanner.next());
    more = batch.has_value();
  }
  source.segments.back().bytes = scanner.position();
  source.log_end = scanner.next_offset();
  const PartitionCheckpoints& facts = partition.checkpoints;
  // Only an unfinished write may be left out of the copy.
  if (const auto& bad = scanner.bad_spot();
      bad &&
      (bad->kind == BadKind::kOffsetOrder || source.log_end < facts.recovery_point.value_or(0))) {
    return make_error(ErrorCode::kDamaged, "cannot copy the whole active segment: " + bad->what)
        .at(logs.back().path, bad->position)
        .with_offset(source.log_end);
  }
  source.log_start = std::min(facts.log_start.value_or(0), source.log_end);
  source.recovery_point = std::min(facts.recovery_point.value_or(0), logs.back().base_offset);
  source.high_watermark = facts.high_watermark;
  const auto epochs =
      read_whole_file(files, partition.path + '/' + std::string(kLeaderEpochFile), kEpochBytesMax);
  if (!epochs.ok()) return source;  // made again from the batches when the copy is opened
  std::string text;
  for (const std::byte byte : *epochs)
    text += static_cast<char>(byte);
  if (auto decoded = LeaderEpochCache::decode(text); decoded.ok())
    source.epochs = std::move(decoded).value();
  return source;
}

/// Whether no segment went or was replaced since `source` was looked at.
Result<bool> is_unchanged(FileSystem& files, const CopySource& source) {
  ONCELOG_TRY_ASSIGN(const auto logs,
                     list_partition_files(files, source.directory, PartitionFileKind::kLog));
  if (logs.size() < source.segments.size()) return false;
  for (std::size_t i = 0; i < source.segments.size(); ++i) {
    const CopySource::Segment& segment = source.segments[i];
    const bool last = i + 1 == source.segments.size();
    const bool same = logs[i].base_offset == segment.base_offset &&
                      (last ? logs[i].size >= segment.bytes : logs[i].size == segment.bytes);
    if (!same) return false;
  }
  return true;
}

Status copy_whole_file(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto file, files.open(from, OpenMode::kRead));
  ONCELOG_TRY_ASSIGN(const FileStat stat, file->stat());
  return copy_to_new_file(*file, stat.size, files, to);
}

Status copy_flat_directory(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(from));
  ONCELOG_TRY(files.make_directory(to));
  for (const DirEntry& entry : entries) {
    if (entry.type != FileType::kRegular || entry.name.ends_with(".deleted")) continue;
    ONCELOG_TRY(copy_whole_file(files, from + '/' + entry.name, to + '/' + entry.name));
  }
  return files.sync_directory(to);
}

/// Offset checkpoints are not copied here: each partition's copy writes its own entries.
Status copy_directory_metadata(FileSystem& files, const std::string& from, const std::string& to) {
  ONCELOG_TRY_ASSIGN(const auto entries, files.list(from));
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    if (name == "__cluster_metadata-0") {
      ONCELOG_TRY(copy_flat_directory(files, from + '/' + name, to + '/' + name));
    } else if (name == kMetaPropertiesFile || name == "bootstrap.checkpoint" ||
               name == "oncelog.topics" || name == "oncelog.producer-ids") {
      ONCELOG_TRY(copy_whole_file(files, from + '/' + name, to + '/' + name));
    }
  }
  return files.sync_directory(to);
}

Status require_empty_destination(FileSystem& files, const std::string& path) {
  const auto entries = files.list(path);
  if (!entries.ok())
    return entries.error().code == ErrorCode::kNotFound ? Status{} : entries.status();
  for (const DirEntry& entry : *entries) {
    if (entry.name == "lost+found" || entry.name == kLockFile) continue;
    return make_error(ErrorCode::kAlreadyExists,
                      "a data directory can only be copied into an empty directory")
        .at(path + '/' + entry.name);
  }
  return {};
}

}  // namespace

Status relabel_batch(std::span<std::byte> batch, ProducerId producer_id, LeaderEpoch leader_epoch) {
  ONCELOG_TRY_ASSIGN(const RecordBatchView view, RecordBatchView::parse(batch));
  if (view.bytes().size() != batch.size() || !view.crc_matches())
    return make_error(ErrorCode::kCorruptBatch, "not exactly one batch with a valid CRC");
  BatchHeader header = view.header();
  header.producer_id = producer_id;
  header.leader_epoch = leader_epoch;
  encode_header(header, batch);
  header.crc = batch_crc(batch);
  encode_header(header, batch);
  return {};
}

Result<std::vector<PartitionCopy>> copy_data_directory(Io& io, const std::string& path,
                                                       const std::string& data_dir,
                                                       const CopyOptions& options) {
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(io.files(), path));
  if (!listing.is_data_dir)
    return make_error(ErrorCode::kInvalidArgument, "not a data directory").at(path);
  if (!listing.unreadable.empty()) {
    return make_error(ErrorCode::kIo, "the partition is not a readable directory")
        .at(listing.unreadable.front());
  }
  ONCELOG_TRY(require_empty_destination(io.files(), data_dir));
  std::vector<PartitionCopy> copies;
  std::optional<Error> incomplete;
  for (const std::string& partition : listing.partitions) {
    Result<PartitionCopy> copy = copy_partition_directory(io, partition, data_dir, options);
    if (copy.ok()) {
      copies.push_back(std::move(copy).value());
      continue;
    }
    Error error = std::move(copy).error();
    if (error.code == ErrorCode::kLocked || error.code == ErrorCode::kDiskFull) {
      error.message += "; the copy is incomplete";
      return error;
    }
    if (!incomplete) incomplete = make_error(error.code, "the copy is incomplete").at(data_dir);
    incomplete->message.append("; left out ")
        .append(partition, partition.rfind('/') + 1)
        .append(" (")
        .append(to_string(error))
        .append(")");
  }
  // Last, so that the copy knows every topic and producer id that its partitions contain.
  std::vector<std::string> notes;
  ONCELOG_TRY_ASSIGN(const auto locked, DataDir::open(io.files(), {data_dir}, notes));
  ONCELOG_TRY(copy_directory_metadata(io.files(), listing.data_dir, locked->path()));
  if (incomplete) return *std::move(incomplete);
  return copies;
}

Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir) {
  return copy_partition_directory(io, path, data_dir, {});
}

Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir,
                                               const CopyOptions& options) {
  FileSystem& files = options.source_files != nullptr ? *options.source_files : io.files();
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  ONCELOG_TRY_ASSIGN(const std::string destination, io.files().absolute_path(data_dir));
  for (int tries = 1;; ++tries) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, path));
    ONCELOG_TRY(require_partition_name(partition));
    ONCELOG_TRY(require_checkpoints(partition));
    Result<CopySource> source = source_of(files, partition);
    Status copied = source.status();
    if (copied.ok()) {
      source->hard_links = options.hard_links;
      source->files = &files;
      copied =
          copy_partition(io, *source, destination, [&] { return is_unchanged(files, *source); });
    }
    if (copied.ok()) {
      return PartitionCopy{destination + '/' + to_string(source->name), source->log_start,
                           source->log_end, std::ssize(source->segments)};
    }
    const ErrorCode code = copied.error().code;
    const bool changed = code == ErrorCode::kBusy || code == ErrorCode::kNotFound;
    if (!changed || tries == kCopyTriesMax) return std::move(copied).error();
  }
}

}  // namespace oncelog
