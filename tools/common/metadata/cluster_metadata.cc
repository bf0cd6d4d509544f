// Reads the snapshot and segments of the metadata log and applies their records in order.
#include "tools/common/metadata/cluster_metadata.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "oncelog/partition_files.h"

#include "tools/common/metadata/metadata_record.h"
#include "tools/common/metadata/metadata_replayer.h"
#include "tools/common/text.h"

namespace oncelog::tools {
namespace {

Status check_partition_numbers(const ClusterMetadata& cluster) {
  for (const auto& [name, topic] : cluster.topics) {
    std::int32_t expected = 0;
    for (const auto& [number, partition] : topic.partitions) {
      if (number != expected) return corrupt_metadata(text("{}-{} has no record", name, expected));
      ++expected;
    }
  }
  return {};
}

/// Applies the records at or after `from`. Returns whether the batch is a snapshot footer.
Result<bool> replay_batch(const SegmentBatch& batch, Offset from, MetadataReplayer& replayer) {
  ONCELOG_TRY_ASSIGN(const Records decoded, batch.records());
  return replayer.replay(batch.header, decoded, from);
}

struct ReplayedFile {
  Offset end = 0;
  bool has_footer = false;
};

/// Invalid bytes at the end of a file are skipped here. Unless they end the log, the caller then
/// finds that offsets or the footer are missing.
Result<ReplayedFile> replay_file(FileSystem& files, const PartitionFile& file, Offset from,
                                 MetadataReplayer& replayer) {
  const auto gap = [&file](Offset begin, Offset end, std::int64_t position) {
    return corrupt_metadata(text("offsets {}..{} are missing", begin, end - 1))
        .at(file.path, position);
  };
  if (file.base_offset > from) return gap(from, file.base_offset, 0);
  ONCELOG_TRY_ASSIGN(BatchScanner scanner, BatchScanner::open(files, file));
  ReplayedFile replayed{from};
  while (true) {
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentBatch> batch, scanner.next());
    if (!batch) break;
    const BatchHeader& header = batch->header;
    if (header.next_offset() <= replayed.end) continue;
    if (header.base_offset > replayed.end)
      return gap(replayed.end, header.base_offset, batch->position);
    Result<bool> is_footer = replay_batch(*batch, replayed.end, replayer);
    if (!is_footer.ok()) return std::move(is_footer).error().at(file.path, batch->position);
    replayed = {header.next_offset(), *is_footer};
  }
  if (const std::optional<InvalidBytes> invalid = scanner.invalid()) {
    ONCELOG_TRY(scanner.skip_invalid());
    ONCELOG_TRY_ASSIGN(const std::optional<SegmentBatch> later, scanner.next());
    if (later) return corrupt_metadata(invalid->what).at(file.path, invalid->position);
  }
  return replayed;
}

/// Applies the newest <end offset>-<epoch>.checkpoint and returns its end offset, or 0.
Result<Offset> replay_snapshot(FileSystem& files, const std::string& directory,
                               MetadataReplayer& replayer) {
  constexpr std::ptrdiff_t kOffsetDigits = 20;
  ONCELOG_TRY_ASSIGN(std::vector<DirEntry> entries, files.list(directory));
  std::reverse(entries.begin(), entries.end());  // newest first
  for (const DirEntry& entry : entries) {
    const std::string& name = entry.name;
    Offset end = 0;
    const auto parsed = std::from_chars(name.data(), name.data() + name.size(), end);
    if (parsed.ptr - name.data() != kOffsetDigits || end <= 0 || !name.ends_with(".checkpoint"))
      continue;
    const std::string path = text("{}/{}", directory, name);
    ONCELOG_TRY_ASSIGN(const ReplayedFile replayed, replay_file(files, {path}, 0, replayer));
    if (!replayed.has_footer) return corrupt_metadata("the snapshot has no footer").at(path);
    return end;
  }
  return Offset{0};
}

}  // namespace

Result<std::optional<ClusterMetadata>> read_cluster_metadata(FileSystem& files,
                                                             const std::string& data_dir) {
  const std::string directory = text("{}/{}-0", data_dir, kMetadataTopic);
  const Result<FileStat> found = files.stat(directory);
  if (!found.ok() && found.error().code == ErrorCode::kNotFound)
    return std::optional<ClusterMetadata>();
  MetadataReplayer replayer(UnknownRecords::kSkip);
  ONCELOG_TRY_ASSIGN(Offset end, replay_snapshot(files, directory, replayer));
  ONCELOG_TRY_ASSIGN(const std::vector<PartitionFile> segments,
                     list_partition_files(files, directory, PartitionFileKind::kLog));
  for (std::size_t i = 0; i < segments.size(); ++i) {
    if (i + 1 < segments.size() && segments[i + 1].base_offset <= end) continue;
    ONCELOG_TRY_ASSIGN(const ReplayedFile replayed, replay_file(files, segments[i], end, replayer));
    end = replayed.end;
  }
  replayer.set_log_end(end);
  std::vector<DeletedTopic> deleted = replayer.take_delta().deleted_topics;
  ClusterMetadata cluster = std::move(replayer).take_image();
  cluster.deleted = std::move(deleted);
  if (Status valid = check_partition_numbers(cluster); !valid.ok())
    return std::move(valid).error().at(directory);
  return std::optional(std::move(cluster));
}

}  // namespace oncelog::tools
