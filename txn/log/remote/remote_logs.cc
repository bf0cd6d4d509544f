// Listing, verifying and deleting the logs in a bucket.
#include "txn/log/remote/remote_logs.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "index/text_files.h"
#include "storage/segment/file_names.h"
#include "txn/log/remote/manifest.h"

namespace oncelog {
namespace {

/// The log that a key belongs to, if it has the form TOPIC-PARTITION/TOPIC_ID/NAME.
std::optional<RemoteLogId> log_of_key(const std::string& key) {
  const std::size_t first = key.find('/');
  const std::size_t second = first == std::string::npos ? first : key.find('/', first + 1);
  if (second == std::string::npos) return std::nullopt;
  const std::string directory = key.substr(0, first);
  const std::optional<PartitionDirectoryName> name = parse_directory_name(directory);
  std::string topic_id = key.substr(first + 1, second - first - 1);
  if (!name || to_string(name->partition) != directory || !parse_uuid(topic_id).ok())
    return std::nullopt;
  return RemoteLogId{name->partition, std::move(topic_id)};
}

/// Adds one fault for each wrong object. `on_read` gets the size of each block.
Status verify_remote_segment(const Bucket& bucket, const RemoteSegment& segment,
                             const std::function<void(std::int64_t)>& on_read,
                             std::vector<Error>& faults) {
  const auto note = [&faults](Status status) {
    if (status.ok() || status.error().code != ErrorCode::kRemoteCorrupt) return status;
    faults.push_back(std::move(status).error());
    return Status();
  };
  ONCELOG_TRY(note(bucket.read_snapshot(segment).status()));
  const Result<BlockTable> table = bucket.read_table(segment);
  if (!table.ok()) return note(table.status());
  BlockPool pool;
  const auto on_block = [&](std::size_t, std::vector<std::byte> bytes) {
    on_read(std::ssize(bytes));
    pool.give(std::move(bytes));
  };
  return note(bucket.read_blocks(segment, *table, 0, table->blocks.size(), pool, on_block));
}

Status check_remote_log_id(const RemoteLogId& log) {
  ONCELOG_TRY(check_topic_name(log.name.topic));
  if (parse_uuid(log.topic_id).ok()) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "the topic id must be 22 characters of URL-safe base64, got " + log.topic_id);
}

/// A deletion cannot be conditional, so this write decides a race with a restore. If it fails, as
/// in a full bucket, it suffices that the manifest still has the same owner.
Status empty_own_manifest(const Bucket& bucket, StoredManifest stored, LeaderEpoch epoch) {
  RemoteManifest& manifest = stored.manifest;
  if (manifest.writer_epoch <= epoch) {
    reset_manifest(manifest, manifest.end);
    manifest.settings.erase("remote.storage.enable");  // a restore skips such a log
    ++manifest.serial;
    if (bucket.write_manifest(manifest, stored.version).ok()) return {};
    ONCELOG_TRY_ASSIGN(stored, bucket.read_manifest());
    if (manifest.writer_epoch <= epoch) return {};
  }
  return make_error(ErrorCode::kFencedLeaderEpoch,
                    "the objects belong to another log, which wrote the manifest in leader epoch " +
                        std::to_string(manifest.writer_epoch))
      .at(bucket.url_of(kManifestObject));
}

/// Deletes the objects of a log, unless it has a manifest.
Status delete_unlisted_log(const Bucket& bucket, const RemoteProgress& progress) {
  const auto remains = [&bucket](const std::string& name) {
    return make_error(ErrorCode::kRemoteUnavailable, "an object was added or not deleted; retry")
        .at(bucket.url_of(name));
  };
  ONCELOG_TRY_ASSIGN(std::vector<ObjectEntry> objects, bucket.list());
  if (objects.empty()) return {};
  std::vector<std::string> names;
  for (ObjectEntry& object : objects) {
    if (object.key == kManifestObject) return remains(object.key);
    names.push_back(std::move(object.key));
  }
  ONCELOG_TRY(bucket.remove_all(names, progress));
  ONCELOG_TRY_ASSIGN(objects, bucket.list());
  return objects.empty() ? Status() : remains(objects.front().key);
}

/// By the prefix of their keys. The bucket may list directories in any order.
Result<std::map<std::string, RemoteLogId>> list_log_ids(ObjectStore& store,
                                                        const std::stop_token& stop) {
  std::map<std::string, RemoteLogId> ids;
  std::set<std::string> starts;
  std::string last;
  while (starts.insert(last).second) {
    const Result<ObjectList> page = store.list({}, last, stop);
    if (!page.ok()) return request_failure(store, {}, page.error(), stop);
    for (const ObjectEntry& entry : page->entries) {
      last = entry.key;
      const std::optional<RemoteLogId> id = log_of_key(entry.key);
      if (!id) continue;
      const std::string prefix = to_string(id->name) + '/' + id->topic_id + '/';
      ids.emplace(prefix, *id);
      // The tilde sorts after every name, so the log's other objects are skipped.
      last = std::max(entry.key, prefix + '~');
    }
    if (!page->is_truncated || page->entries.empty()) return ids;
  }
  return request_failure(store, last, make_error(ErrorCode::kIo, "the listing repeats itself"),
                         stop);
}

}  // namespace

Result<RemoteManifest> read_remote_manifest(ObjectStore& store, const RemoteLogId& log,
                                            const std::stop_token& stop) {
  RemoteCounters counters;
  const Bucket bucket(store, counters, log, stop);
  ONCELOG_TRY_ASSIGN(StoredManifest stored, bucket.read_manifest());
  if (!stored.version.empty()) return std::move(stored.manifest);
  return make_error(ErrorCode::kNotFound, "the log has no manifest")
      .at(bucket.url_of(kManifestObject));
}

Result<std::vector<RemoteLog>> list_remote_logs(ObjectStore& store, const std::stop_token& stop) {
  std::vector<RemoteLog> logs;
  ONCELOG_TRY_ASSIGN(const auto ids, list_log_ids(store, stop));
  for (const auto& [prefix, id] : ids) {
    Result<RemoteManifest> manifest = read_remote_manifest(store, id, stop);
    if (!manifest.ok() && manifest.error().code != ErrorCode::kNotFound &&
        manifest.error().code != ErrorCode::kRemoteCorrupt)
      return manifest.error();
    logs.push_back({id, std::move(manifest)});
  }
  return logs;
}

Result<std::vector<Error>> verify_remote_log(ObjectStore& store, const RemoteManifest& manifest,
                                             const RemoteProgress& progress,
                                             const std::stop_token& stop) {
  RemoteCounters counters;
  const Bucket bucket(store, counters, manifest.log, stop);
  std::int64_t total = 0;
  for (const RemoteSegment& segment : manifest.segments)
    total += segment.bytes;
  std::int64_t done = 0;
  const auto advance = [&](std::int64_t bytes) {
    done += bytes;
    if (progress) progress(done, total);
  };
  std::vector<Error> all;
  for (const RemoteSegment& segment : manifest.segments) {
    const std::int64_t end = done + segment.bytes;
    std::vector<Error> faults;
    ONCELOG_TRY(verify_remote_segment(bucket, segment, advance, faults));
    if (faults.empty()) continue;
    advance(end - done);
    const Result<StoredManifest> now = bucket.read_manifest();
    if (!now.ok() || now->manifest.start < segment.end_offset)
      all.insert(all.end(), faults.begin(), faults.end());
  }
  return all;
}

Status delete_remote_objects(RemoteServices& services, const RemoteLogId& log,
                             const std::optional<RemoteOwner>& owner) {
  ONCELOG_TRY(check_remote_log_id(log));
  const std::stop_token stop = services.stop_token();
  const Bucket bucket = services.bucket(log, stop);
  const Result<StoredManifest> stored = bucket.read_manifest();
  if (!stored.ok() && (owner || stored.error().code != ErrorCode::kRemoteCorrupt))
    return stored.error();
  if (stored.ok() && stored->version.empty()) {
    ONCELOG_TRY(services.identity().check(owner && owner->has_manifest, stop));
    return delete_unlisted_log(bucket, nullptr);
  }
  if (owner) ONCELOG_TRY(empty_own_manifest(bucket, *stored, owner->epoch));
  // Without the manifest, only the identity shows a later attempt that this is the right bucket.
  // A full bucket may have no space for it.
  const bool is_adopted = services.identity().adopt(stop).ok();
  ONCELOG_TRY(bucket.remove(kManifestObject));
  ONCELOG_TRY(delete_unlisted_log(bucket, nullptr));
  return is_adopted ? services.identity().check(true, stop) : Status();  // it was not unmounted
}

Status delete_remote_log(ObjectStore& store, const RemoteLogId& log, const RemoteProgress& progress,
                         const std::stop_token& stop) {
  ONCELOG_TRY(check_remote_log_id(log));
  RemoteCounters counters;
  const Bucket bucket(store, counters, log, stop);
  ONCELOG_TRY(bucket.remove(kManifestObject));
  return delete_unlisted_log(bucket, progress);
}

}  // namespace oncelog
