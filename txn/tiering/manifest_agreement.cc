// Logs that have the same batch, in the same leader epoch, also have the same earlier ones.
#include "txn/tiering/manifest_agreement.h"

#include <algorithm>
#include <vector>

#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

Result<Agreement> compare_last_batch(const LogCore& log, const TierState& state,
                                     const RemoteManifest& manifest, Offset start) {
  const RemoteManifest::LastBatch& last = manifest.last_batch;
  if (state.needs_restart && manifest.end > start) {
    return Agreement{
        Agreement::Kind::kLogDiffers,
        "the log is empty and lacks its copy of the manifest; call restart_from_remote"};
  }
  if (manifest.end > start && last.last_offset >= state.local.local_start.offset &&
      last != state.copy->last_batch) {
    ONCELOG_TRY_ASSIGN(const RemoteManifest::LastBatch own, read_last_batch(log, last.last_offset));
    if (own != last) {
      return Agreement{Agreement::Kind::kLogDiffers,
                       "the last uploaded batch, of offset " + std::to_string(last.last_offset) +
                           " and leader epoch " + std::to_string(last.leader_epoch) +
                           ", differs from the log's"};
    }
  }
  return Agreement{.start = start};
}

}  // namespace

Result<Agreement> compare_with_manifest(const LogCore& log, const TierState& state,
                                        const StoredManifest& stored, const Bucket& bucket) {
  const RemoteManifest& manifest = stored.manifest;
  const RemoteManifest& copy = *state.copy;
  const bool is_missing = stored.version.empty();
  if (!copy.segments.empty() && (is_missing || manifest.serial < copy.serial)) {
    return Agreement{
        Agreement::Kind::kManifestIsOld,
        (is_missing ? "the manifest is missing"
                    : "the manifest has serial number " + std::to_string(manifest.serial)) +
            ", but the log's copy has serial number " + std::to_string(copy.serial) +
            "; check remote.storage.url"};
  }
  // A manifest precedes the first object. A new one would make a sweep delete them all.
  if (is_missing) {
    ONCELOG_TRY_ASSIGN(const std::vector<ObjectEntry> objects, bucket.list());
    if (std::ranges::count(objects, kManifestObject, &ObjectEntry::key) > 0) {
      return make_error(ErrorCode::kBusy, "the manifest was created meanwhile; retry")
          .at(bucket.url_of(kManifestObject));
    }
    // A directory also lists the temporary file of the first manifest.
    const auto is_of_segment = [](const ObjectEntry& it) {
      return serial_of_object(it.key).has_value();
    };
    if (std::ranges::any_of(objects, is_of_segment))
      return Agreement{Agreement::Kind::kManifestIsOld, "the log has objects, but no manifest"};
  }
  const Offset local_start = state.local.local_start.offset;
  Offset start = std::max(manifest.start, copy.start);
  if (is_missing && start < local_start) {
    // The URL may be wrong, and a raised start would later delete the history in the right bucket.
    return Agreement{
        Agreement::Kind::kManifestIsShort,
        "the manifest is missing, and the log's copy lacks the offsets below " +
            std::to_string(local_start) +
            "; check remote.storage.url, or delete those records if they were never uploaded"};
  }
  if (copy.segments.empty() && manifest.segments.empty()) start = std::max(start, local_start);
  const Offset end = std::max(start, manifest.end);
  const std::string ends_at = "the manifest ends at offset " + std::to_string(end);
  if (end < local_start) {
    return Agreement{Agreement::Kind::kManifestIsShort,
                     ends_at + ", but the local segments start at " + std::to_string(local_start)};
  }
  if (end > state.local.written_end) {
    return Agreement{Agreement::Kind::kLogIsShort,
                     ends_at + ", but the log at " + std::to_string(state.local.written_end)};
  }
  return compare_last_batch(log, state, manifest, start);
}

}  // namespace oncelog
