// Copies partitions and whole data directories, and accounts for every partition left out.
#include "oncelog/partition_copy.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "index/text_files.h"
#include "recovery/inspect/format_file.h"
#include "recovery/inspect/journal_cache.h"
#include "recovery/inspect/partition_directory.h"
#include "storage/base/assert.h"
#include "storage/format/batch_header.h"
#include "storage/io/mount_points.h"
#include "storage/scheduler/scheduled_files.h"
#include "storage/segment/derived_file.h"
#include "storage/segment/file_names.h"
#include "txn/datadir/unfinished_copy.h"
#include "txn/internal/checked_backup.h"
#include "txn/log/copy/directory_copy.h"
#include "txn/log/copy/directory_source.h"
#include "txn/log/copy/log_backup.h"
#include "txn/offline/consistency_check.h"
#include "txn/store/interrupted_parts.h"

namespace oncelog {
namespace {

/// For each partition, a file that lists it.
using ListedPartitions = std::map<TopicPartition, std::string>;

/// The partitions in the offset checkpoints. An invalid file lists none, as at startup.
Result<ListedPartitions> read_checkpointed_partitions(FileSystem& files,
                                                      const std::string& data_dir) {
  constexpr std::int64_t kBytesMax = 64 << 20;
  ListedPartitions listed;
  for (const std::string_view file : {kRecoveryPointFile, kHighWatermarkFile, kLogStartFile}) {
    const auto bytes = read_whole_file(files, data_dir + '/' + std::string(file), kBytesMax);
    if (!bytes.ok() && bytes.error().code == ErrorCode::kIo) return bytes.error();
    if (!bytes.ok()) continue;
    const Result<OffsetCheckpoint> offsets =
        decode_offset_checkpoint({reinterpret_cast<const char*>(bytes->data()), bytes->size()});
    if (!offsets.ok()) continue;
    for (const auto& entry : *offsets)
      listed.emplace(entry.first, file);
  }
  return listed;
}

std::optional<PartitionDirectoryName> parse_directory_path(const std::string& path) {
  return parse_directory_name(std::string_view(path).substr(path.rfind('/') + 1));
}

TopicPartition partition_of_path(const std::string& path) {
  const auto name = parse_directory_path(path);
  ONCELOG_ASSERT(name.has_value());
  return name->partition;
}

/// The partitions that are listed but have no directory. `checkpointed` was read before `listing`.
Result<std::vector<MissingPartition>> find_lost_partitions(
    FileSystem& files, const PartitionListing& listing, ListedPartitions checkpointed,
    const std::vector<ExpectedPartition>& expected) {
  // A running store may have deleted a log between the two.
  ONCELOG_TRY_ASSIGN(const ListedPartitions still,
                     read_checkpointed_partitions(files, listing.data_dir));
  std::erase_if(checkpointed, [&](const auto& entry) { return !still.contains(entry.first); });
  for (const PartitionListing::Skipped& skipped : listing.skipped) {
    // A deletion renames the directory before it updates the checkpoints.
    const auto name = parse_directory_path(skipped.path);
    if (name && name->state == DirectoryState::kDeleting) checkpointed.erase(name->partition);
  }
  ListedPartitions lost = std::move(checkpointed);
  for (const ExpectedPartition& partition : expected)
    lost[partition.name] = partition.listed_in;
  for (const auto* paths : {&listing.partitions, &listing.unreadable}) {
    for (const std::string& path : *paths)
      lost.erase(partition_of_path(path));
  }
  std::vector<MissingPartition> missing;
  for (const auto& [name, listed_in] : lost) {
    if (is_broker_directory(to_string(name))) continue;
    missing.push_back(
        {name, make_error(ErrorCode::kDamaged, "it has no directory, but is listed in " + listed_in)
                   .at(listing.data_dir + '/' + to_string(name))});
  }
  return missing;
}

Error naming_missing(Error error, const std::vector<MissingPartition>& missing) {
  for (const MissingPartition& partition : missing) {
    error.message +=
        "; left out " + to_string(partition.name) + " (" + to_string(partition.reason) + ")";
  }
  return error;
}

FileSystem& source_files_of(Io& io, const CopyOptions& options) {
  return options.source_files != nullptr ? *options.source_files : io.files();
}

/// Fails only if the destination cannot take any more partitions.
Status copy_listed_partitions(Io& io, const PartitionListing& listing, DataDirCopy& data_dir,
                              const CopyOptions& options, DataDirectoryCopy& result,
                              std::set<std::string>& intact) {
  // An interrupted copy keeps its finished partitions, except for about this much.
  constexpr std::int64_t kWaitingBytesMax = 1 << 30;
  JournalCache cached(source_files_of(io, options));
  ScheduledFiles scheduled(cached, IoClass::kCopy);
  data_dir.share_syncs(listing.partitions.size());
  for (const std::string& path : listing.unreadable) {
    result.missing.push_back(
        {partition_of_path(path),
         make_error(ErrorCode::kIo, "the partition is not a readable directory").at(path)});
  }
  Status destination;
  for (const std::string& path : listing.partitions) {
    const TopicPartition name = partition_of_path(path);
    if (!destination.ok()) {
      result.missing.push_back({name, make_error(destination.error().code, "not attempted")});
      continue;
    }
    DirectorySource source(scheduled, io.clock(), path, options);
    Result<PartitionCopy> copy = back_up_log(io, source, name, data_dir);
    if (copy.ok()) {
      if (!copy->corruption && source.is_known_intact()) intact.insert(path);
      result.partitions.push_back(std::move(copy).value());
      if (data_dir.waiting_bytes() >= kWaitingBytesMax) ONCELOG_TRY(data_dir.place_logs());
      continue;
    }
    result.missing.push_back({name, copy.error()});
    if (copy.error().code == ErrorCode::kDiskFull) destination = copy.error();
  }
  const Status placed = data_dir.place_logs();
  return destination.ok() ? placed : destination;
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

Result<DataDirectoryCopy> back_up_data_directory(Io& io, const std::string& path,
                                                 const std::string& data_dir,
                                                 const CopyOptions& options,
                                                 const std::vector<ExpectedPartition>& expected) {
  std::set<std::string> intact;
  return back_up_data_directory(io, path, data_dir, options, expected, intact);
}

Result<DataDirectoryCopy> back_up_data_directory(Io& io, const std::string& path,
                                                 const std::string& data_dir,
                                                 const CopyOptions& options,
                                                 const std::vector<ExpectedPartition>& expected,
                                                 std::set<std::string>& intact) {
  FileSystem& files = io.files();
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  Result<ListedPartitions> checkpointed = read_checkpointed_partitions(files, path);
  ONCELOG_TRY_ASSIGN(const PartitionListing listing, list_partitions(files, path));
  if (!listing.is_data_dir)
    return make_error(ErrorCode::kInvalidArgument, "not a data directory").at(path);
  ONCELOG_TRY(checkpointed.status());
  ONCELOG_TRY(refuse_later_format(files, listing.data_dir));
  if (files.stat(unfinished_copy_path(listing.data_dir)).ok()) {
    return make_error(ErrorCode::kDamaged,
                      "the source is an unfinished backup or restore; to copy the partitions that "
                      "it has, delete this file")
        .at(unfinished_copy_path(listing.data_dir));
  }
  ConsistencyCheck consistency(files, listing);
  if (!options.allows_inconsistent) ONCELOG_TRY(consistency.before_copy());
  DataDirectoryCopy result;
  ONCELOG_TRY_ASSIGN(
      result.missing,
      find_lost_partitions(files, listing, std::move(checkpointed).value(), expected));
  ONCELOG_TRY_ASSIGN(const std::string absolute, files.absolute_path(data_dir));
  ONCELOG_TRY(check_mounted(io, absolute));
  DataDirCopy destination(files, {listing.data_dir}, absolute);
  ONCELOG_TRY(destination.begin());
  Status copied = copy_listed_partitions(io, listing, destination, options, result, intact);
  if (copied.ok() && !options.allows_inconsistent) copied = consistency.after_copy();
  if (copied.ok()) copied = destination.finish(result.missing);
  // With a catalog, the store has other data directories, which can hold a transaction's records.
  if (copied.ok() && result.missing.empty() &&
      !files.stat(listing.data_dir + '/' + std::string(kCatalogFile)).ok())
    copied = release_guard_of_copy(files, absolute);
  if (copied.ok()) return result;
  Error error = copied.error();
  error.message += "; the copy is incomplete";
  return naming_missing(std::move(error), result.missing);
}

Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir) {
  return copy_partition_directory(io, path, data_dir, {});
}

Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir,
                                               const CopyOptions& options) {
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  ONCELOG_TRY_ASSIGN(const std::string destination, io.files().absolute_path(data_dir));
  if (!io.files().stat(destination + '/' + std::string(kLockFile)).ok())
    ONCELOG_TRY(check_mounted(io, destination));
  FileSystem& files = source_files_of(io, options);
  ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(files, path));
  ONCELOG_TRY(require_partition_name(partition));
  ScheduledFiles scheduled(files, IoClass::kCopy);
  DirectorySource source(scheduled, io.clock(), partition.path, options);
  return back_up_log(io, source, *partition.name, destination);
}

}  // namespace oncelog
