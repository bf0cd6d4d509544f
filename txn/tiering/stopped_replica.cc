// The functions of oncelog/bucket_history.h that work on a partition directory without a store.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "oncelog/bucket_history.h"
#include "oncelog/inspect.h"

#include "index/text_files.h"
#include "storage/segment/derived_file.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/tiering/history_probes.h"

namespace oncelog {
namespace {

/// A replica that has never agreed with its bucket may have no copy.
Result<RemoteManifest> copy_of_stopped_log(FileSystem& files, const PartitionInspector& log) {
  const std::string& path = log.directory().path;
  ONCELOG_TRY_ASSIGN(const std::optional<LogOptions> options, read_stored_options(files, path));
  const std::optional<TopicPartition>& name = log.directory().name;
  if (!name || !options || !options->remote_storage_enable)
    return make_error(ErrorCode::kInvalidArgument, "the log is not tiered").at(path);
  constexpr std::int64_t kMetadataBytesMax = 4096;
  const std::string metadata = path + '/' + std::string(kPartitionMetadataFile);
  ONCELOG_TRY_ASSIGN(const auto bytes, read_whole_file(files, metadata, kMetadataBytesMax));
  Result<Uuid> topic_id =
      decode_partition_metadata({reinterpret_cast<const char*>(bytes.data()), bytes.size()});
  if (!topic_id.ok()) return std::move(topic_id).error().at(metadata);
  const RemoteLogId id{*name, to_string(*topic_id)};
  ONCELOG_TRY_ASSIGN(const std::optional<RemoteManifest> copy, read_manifest_copy(files, path));
  return copy && copy->log == id ? *copy : RemoteManifest{.log = id};
}

Result<RemoteManifest> read_adoptable_manifest(const Bucket& bucket, const RemoteManifest& copy,
                                               Offset local_start) {
  ONCELOG_TRY_ASSIGN(StoredManifest stored, bucket.read_manifest());
  const auto refuse = [&bucket](const std::string& reason) {
    return make_error(ErrorCode::kRemoteCorrupt, "cannot adopt the bucket's history: " + reason)
        .at(bucket.url_of(kManifestObject));
  };
  if (stored.version.empty()) return refuse("the manifest is missing");
  if (stored.manifest.serial < copy.serial) {
    return refuse("the manifest has serial number " + std::to_string(stored.manifest.serial) +
                  ", and is older than the log's copy with " + std::to_string(copy.serial));
  }
  if (stored.manifest.end < local_start) {
    return refuse("the manifest ends at offset " + std::to_string(stored.manifest.end) +
                  ", but the local segments start at " + std::to_string(local_start));
  }
  return std::move(stored.manifest);
}

Result<bool> differs_from_offset(Offset first, const PartitionInspector& log, const Bucket& bucket,
                                 const RemoteManifest& manifest) {
  const Offset last = std::min(log.offsets().log_end, manifest.end) - 1;
  const PartitionOffsets& offsets = log.offsets();
  if (last < offsets.log_start) return false;
  LeaderEpochCache epochs;
  for (const LeaderEpochInfo& entry : log.leader_epochs())
    epochs.assign(entry.epoch, entry.start_offset);
  if (find_other_epoch(epochs, offsets.log_start, offsets.log_end, offsets.log_end, manifest) >= 0)
    return true;
  // If the bucket has deleted these offsets, only an earlier epoch suggests that the log is behind.
  if (last < manifest.start) {
    return last >= first && manifest.segments.empty() &&
           epochs.epoch_at(last) >= manifest.writer_epoch;
  }
  std::set<Offset> probes = shared_epoch_probes(epochs, first, log.offsets().log_end, manifest);
  probes.insert(last);
  bool differs = false;
  const auto compare = [&](const RecordBatchView& batch) -> Status {
    const auto probe = probes.lower_bound(batch.header().base_offset);
    if (differs || probe == probes.end()) return {};
    ONCELOG_TRY_ASSIGN(differs, has_other_batch(bucket, manifest, *probe, batch.header()));
    return {};
  };
  ONCELOG_TRY(log.read_batches(compare));
  return differs;
}

}  // namespace

Result<std::optional<BucketContradiction>> find_bucket_contradiction(FileSystem& files,
                                                                     const std::string& directory,
                                                                     ObjectStore& bucket) {
  // After a crash, the stored high watermark can be below acknowledged records.
  ONCELOG_TRY_ASSIGN(const auto log, PartitionInspector::open(files, directory, {kUnlimited}));
  ONCELOG_TRY_ASSIGN(const RemoteManifest copy, copy_of_stopped_log(files, log));
  RemoteCounters counters;
  const Bucket objects(bucket, counters, copy.log, {});
  const PartitionOffsets& offsets = log.offsets();
  ONCELOG_TRY_ASSIGN(const RemoteManifest manifest,
                     read_adoptable_manifest(objects, copy, offsets.log_start));
  const Offset first = std::max(compared_end(copy, manifest), offsets.log_start);
  ONCELOG_TRY_ASSIGN(const bool differs, differs_from_offset(first, log, objects, manifest));
  if (!differs) return std::optional<BucketContradiction>();
  LeaderEpoch own_epoch = std::max(copy.writer_epoch, 0);
  for (const LeaderEpochInfo& entry : log.leader_epochs())
    own_epoch = std::max(own_epoch, entry.epoch);
  return std::optional(BucketContradiction{first, offsets.log_end, manifest.start, manifest.end,
                                           manifest.serial == copy.serial,
                                           manifest.writer_epoch > own_epoch});
}

Status adopt_bucket_history(FileSystem& files, const std::string& directory) {
  ONCELOG_TRY(mark_unconfirmed(files, directory));
  return files.sync_directory(directory);
}

}  // namespace oncelog
