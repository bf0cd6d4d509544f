// Copies a partition that another process may be writing to, retrying if its segments change.
#include "oncelog/partition_copy.h"

#include <algorithm>
#include <utility>

#include "oncelog/partition_files.h"

#include "index/derived_file.h"
#include "recovery/inspect/partition_directory.h"
#include "storage/segment/segment_scanner.h"
#include "txn/maintenance/log_copy.h"

namespace oncelog {
namespace {

constexpr int kCopyTriesMax = 20;
constexpr std::int64_t kEpochBytesMax = 1 << 24;

/// Sealed segments as they are; of the last one, the batches that are there by now.
Result<CopySource> source_of(FileSystem& files, const PartitionDirectory& partition) {
  CopySource source;
  source.name = *partition.name;
  source.directory = partition.path;
  ONCELOG_TRY_ASSIGN(const auto logs,
                     list_partition_files(files, partition.path, PartitionFileKind::kLog));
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

}  // namespace

Result<PartitionCopy> copy_partition_directory(Io& io, const std::string& path,
                                               const std::string& data_dir) {
  if (data_dir.empty()) return make_error(ErrorCode::kInvalidArgument, "the destination is empty");
  ONCELOG_TRY_ASSIGN(const std::string destination, io.files().absolute_path(data_dir));
  for (int tries = 1;; ++tries) {
    ONCELOG_TRY_ASSIGN(const PartitionDirectory partition, find_partition(io.files(), path));
    ONCELOG_TRY(require_partition_name(partition));
    ONCELOG_TRY(require_checkpoints(partition));
    const Result<CopySource> source = source_of(io.files(), partition);
    Status copied = source.status();
    if (copied.ok()) {
      copied = copy_partition(io, *source, destination,
                              [&] { return is_unchanged(io.files(), *source); });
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
