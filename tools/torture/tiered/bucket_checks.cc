// Checks the bucket's objects.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "storage/segment/file_names.h"
#include "tools/torture/tiered/steps.h"
#include "txn/engine/remote/manifest.h"

namespace oncelog::torture::tiered {
namespace {

std::set<std::string> listed_keys(const World& world, const RemoteManifest& manifest) {
  std::set<std::string> keys;
  for (const RemoteSegment& segment : manifest.segments) {
    for (const std::string_view suffix : {kBatchesSuffix, kBlockTableSuffix, kSnapshotSuffix})
      keys.insert(world.key_of(segment.name + std::string(suffix)));
  }
  return keys;
}

/// The base offset of the last local segment that begins at or below `offset`, and has a file of
/// this kind.
Offset segment_boundary(const Replica& replica, Offset offset, FileKind kind) {
  const LogState state = replica.log->state().value();
  Offset boundary = 0;
  for (const SegmentInfo& segment : state.segments) {
    const std::string path = replica.log->directory() + '/' + file_name(kind, segment.base_offset);
    if (segment.base_offset <= offset && replica.machine.disk().read_file(path).ok())
      boundary = segment.base_offset;
  }
  return boundary;
}

void expect_synced(World& world, Replica& replica) {
  if (!world.is_usable(replica)) return;
  Status synced = replica.log->sync_remote();
  // Background retention can interrupt it.
  for (int i = 0; i < 5 && !synced.ok() && synced.error().code == ErrorCode::kBusy; ++i)
    synced = replica.log->sync_remote();
  world.expect(synced.ok(), Invariant::kTieringStuck, replica,
               synced.ok() ? "" : "sync_remote: " + to_string(synced.error()));
}

void check_uploads(World& world, Replica& leader) {
  const Offset due = segment_boundary(leader, leader.log->offsets().last_stable, FileKind::kLog);
  expect_synced(world, leader);
  if (!world.is_usable(leader)) return;
  const RemoteManifest manifest = world.read_manifest();
  world.expect(
      manifest.end >= due, Invariant::kTieringStuck, leader,
      "the uploads end at " + std::to_string(manifest.end) + ", not " + std::to_string(due));
  const std::set<std::string> listed = listed_keys(world, manifest);
  for (const std::string& key : world.bucket->keys()) {
    world.expect(listed.contains(key) || key == world.key_of(kManifestObject), Invariant::kLeak,
                 leader, "the unlisted object " + key + " is not deleted");
  }
  const Result<std::vector<Error>> faults = verify_remote_log(*world.bucket, manifest);
  world.expect(faults.ok() && faults->empty(), Invariant::kBucketLoses, leader,
               "a listed object is corrupt");
}

void check_local_retention(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica) || !world.succeeded(replica, "flush", replica.log->flush())) return;
  finish_background_work(replica);
  const Offset due = segment_boundary(
      replica, std::min(world.read_manifest().end, replica.log->state().value().recovery_point),
      FileKind::kSnapshot);
  expect_synced(world, replica);
  apply_retention(world, replica, random);
  const LogOffsets offsets = replica.log->offsets();
  world.expect(world.options.local_retention_bytes != 0 || offsets.local_start >= due,
               Invariant::kTieringStuck, replica,
               "the uploaded segments from " + std::to_string(offsets.local_start) + " to " +
                   std::to_string(due) + " are kept locally");
}

}  // namespace

void check_bucket(World& world) {
  const RemoteManifest manifest = world.read_manifest();
  const Replica& any = world.replicas.front();
  const std::vector<std::string> keys = world.bucket->keys();
  world.expect(std::ranges::includes(keys, listed_keys(world, manifest)), Invariant::kBucketLoses,
               any, "an object that the manifest lists is missing");
  world.allow_retention();
  const Offset deletable_end = world.official.deletable_end();
  // Disabling empties the manifest.
  world.expect(manifest.end >= world.uploaded_end || !world.options.remote_storage_enable ||
                   world.uploaded_end <= deletable_end,
               Invariant::kBucketLoses, any,
               "the manifest's end fell from " + std::to_string(world.uploaded_end) + " to " +
                   std::to_string(manifest.end));
  world.expect(manifest.start <= deletable_end, Invariant::kDeletedEarly, any,
               "the manifest starts at " + std::to_string(manifest.start) + ", but offset " +
                   std::to_string(deletable_end) + " must be kept");
  world.uploaded_end = manifest.end;
  // A replica that has other records at these offsets deletes them too.
  for (Replica& replica : world.replicas)
    replica.history.allow_deletion(manifest.start);
}

void lose_manifest(World& world, Replica& /*replica*/, sim::Random& random) {
  world.bucket->deliver_late_writes();
  const RemoteManifest manifest = world.read_manifest();
  if (manifest.segments.empty() || !world.options.remote_storage_enable) return;
  const std::string key = world.key_of(kManifestObject);
  const auto saved = world.bucket->read(key);
  world.bucket->write(key, std::nullopt);
  const std::vector<std::string> keys = world.bucket->keys();
  world.met_bucket_fault = true;
  for (Replica& replica : world.replicas) {
    sync_remote(world, replica, random);
    apply_retention(world, replica, random);
    world.expect(world.bucket->keys() == keys, Invariant::kBucketLoses, replica,
                 "objects were written or deleted although the manifest is lost");
  }
  world.bucket->write(key, saved);
}

void check_progress(World& world, Replica& /*replica*/, sim::Random& random) {
  for (Replica& replica : world.replicas) {
    if (replica.machine.met_fault()) return reopen(world, replica, random);
  }
  LogOptions options = world.options;
  options.remote_storage_enable = true;
  options.remote_copy_disable = false;
  // A changed setting makes the leader write a manifest, which decides the fate of all objects.
  options.file_delete_delay_ms = ++world.last_number;
  world.bucket->deliver_late_writes();
  configure(world, options);
  Replica& leader = *world.leader;
  roll(world, leader, random);
  if (!world.is_usable(leader) || !world.succeeded(leader, "flush", leader.log->flush())) return;
  world.committed_end = leader.history.end();
  if (options.visibility == Visibility::kEmbedder)
    world.succeeded(leader, "set_high_watermark",
                    leader.log->set_high_watermark(world.committed_end).status());
  check_uploads(world, leader);
  for (Replica& replica : world.replicas) {
    for (int tries = 0; tries < 100 && &replica != &leader; ++tries) {
      follow(world, replica, random);
      if (replica.history.end() == leader.history.end()) break;
    }
    world.expect(replica.history.common_end(leader.history) == leader.history.end(),
                 Invariant::kTieringStuck, replica, "the follower does not catch up");
    check_local_retention(world, replica, random);
    if (world.is_usable(replica))
      read_pages(world, replica, replica.log->offsets().log_start, 1000, random);
  }
}

void delete_topic(World& world, sim::Random& random) {
  for (Replica& replica : world.replicas) {
    if (replica.machine.met_fault()) reopen(world, replica, random);
    if (!world.is_usable(replica)) return;
    world.succeeded(replica, "delete_log", replica.store->delete_log(world.id.name));
  }
  // The same partition of a topic that was created again.
  const std::string neighbour = to_string(world.id.name) + "/AAAAAAAAAAAAAAAAAAAABA/manifest";
  world.bucket->write(neighbour, std::vector<std::byte>(1));
  Replica& replica = world.replicas.front();
  world.succeeded(replica, "delete_remote", world.await<Status>(replica, [&](auto done) {
    replica.store->delete_remote(world.id, std::move(done));
  }));
  world.clear_bucket_faults();
  world.bucket->deliver_late_writes();
  const bool is_deleted = delete_remote_log(*world.bucket, world.id).ok();
  ++world.tally.calls["Store::delete_remote"];
  ++world.tally.calls["delete_remote_log"];
  world.expect(is_deleted && world.bucket->keys() == std::vector{neighbour}, Invariant::kLeak,
               replica, "delete_remote does not delete exactly the log's objects");
}

}  // namespace oncelog::torture::tiered
