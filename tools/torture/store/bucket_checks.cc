// Checks the bucket's objects.
#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/store/steps.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::torture::store_level {
namespace {

std::set<std::string> listed_keys(const RemoteManifest& manifest) {
  std::set<std::string> keys;
  for (const RemoteSegment& segment : manifest.segments) {
    for (const std::string_view suffix : {kBatchesSuffix, kBlockTableSuffix, kSnapshotSuffix})
      keys.insert(object_key(manifest.log, segment.name + std::string(suffix)));
  }
  return keys;
}

/// The base offset of the last local segment that begins at or below `offset`.
Offset segment_boundary(const Node& node, std::size_t log, Offset offset) {
  Offset boundary = 0;
  const LogState state = node.handle(log).state().value();
  for (const SegmentInfo& segment : state.segments) {
    if (segment.base_offset <= offset) boundary = segment.base_offset;
  }
  return boundary;
}

std::vector<std::string> keys_of(const World& world, const RemoteLogId& log) {
  std::vector<std::string> keys = world.bucket->keys();
  std::erase_if(keys, [prefix = object_key(log, "")](const std::string& key) {
    return !key.starts_with(prefix);
  });
  return keys;
}

void check_manifest(Node& node, std::size_t log, const RemoteManifest& manifest,
                    Incarnation& model) {
  node.expect(std::ranges::includes(keys_of(node.world, manifest.log), listed_keys(manifest)),
              Invariant::kBucketLoses, log, "an object that the manifest lists is missing");
  node.allow_maintenance(log);
  const Offset deletable_end = History(model).deletable_end();
  // Disabling empties the manifest.
  node.expect(manifest.end >= model.uploaded_end ||
                  !node.known.options[log].remote_storage_enable ||
                  model.uploaded_end <= deletable_end,
              Invariant::kBucketLoses, log,
              "the manifest's end fell from " + std::to_string(model.uploaded_end) + " to " +
                  std::to_string(manifest.end));
  node.expect(manifest.start <= deletable_end, Invariant::kDeletedEarly, log,
              "the manifest starts at " + std::to_string(manifest.start) + ", but offset " +
                  std::to_string(deletable_end) + " must be kept");
  model.uploaded_end =
      node.known.options[log].remote_storage_enable || log == node.swarm.replicated_log()
          ? manifest.end
          : 0;
}

}  // namespace

void lose_manifest(World& world, Node& /*replica*/, sim::Random& random) {
  // A deletion that an earlier manifest has decided may still be queued.
  for (Node& replica : world.nodes) {
    if (replica.is_usable()) finish_background_work(replica);
  }
  world.bucket->deliver_late_writes();
  const RemoteManifest manifest = world.read_manifest(world.id);
  if (manifest.segments.empty() || !world.options.remote_storage_enable) return;
  const std::string key = object_key(world.id, kManifestObject);
  const auto saved = world.bucket->read(key);
  world.bucket->write(key, std::nullopt);
  const std::vector<std::string> keys = keys_of(world, world.id);
  world.is_tampered = true;
  world.met_bucket_fault = true;
  for (Node& replica : world.nodes) {
    sync_remote(world, replica, random);
    apply_retention(replica, world.swarm.replicated_log(), random);
    replica.expect(keys_of(world, world.id) == keys, Invariant::kBucketLoses,
                   world.swarm.replicated_log(),
                   "objects were written or deleted although the manifest is lost");
  }
  world.bucket->write(key, saved);
  world.is_tampered = false;
}

void delete_topic(World& world, Node& /*replica*/, sim::Random& random) {
  world.is_topic_deleted = true;
  for (Node& replica : world.nodes) {
    if (replica.machine.met_fault()) restart_store(replica, random);
    if (!replica.is_usable()) return;
    replica.judge("delete_log", replica.store().delete_log(world.id.name));
  }
  // The same partition of a topic that was created again.
  const std::string neighbour = to_string(world.id.name) + "/AAAAAAAAAAAAAAAAAAAABA/manifest";
  world.bucket->write(neighbour, std::vector<std::byte>(1));
  Node& replica = world.nodes.front();
  replica.judge("delete_remote", replica.await<Status>([&](auto done) {
    replica.store().delete_remote(world.id, std::move(done));
  }));
  world.bucket_faults = nullptr;
  world.bucket->deliver_late_writes();
  const bool is_deleted = delete_remote_log(*world.bucket, world.id).ok();
  ++world.report.tally.calls["Store::delete_remote"];
  ++world.report.tally.calls["delete_remote_log"];
  replica.expect(is_deleted && keys_of(world, world.id).empty() && world.bucket->read(neighbour),
                 Invariant::kLeak, world.swarm.replicated_log(),
                 "delete_remote does not delete exactly the log's objects");
}

RemoteManifest manifest_of(const Node& node, std::size_t log) {
  return node.world.read_manifest({name_of_log(log), node.handle(log).topic_id()});
}

void check_bucket(World& world) {
  Node& home = world.nodes.front();
  for (std::size_t log = 0; log < world.swarm.tiered_logs; ++log) {
    if (home.can_use(log)) check_manifest(home, log, manifest_of(home, log), home.incarnation(log));
  }
  if (world.swarm.replicas == 0 || world.is_crash_state) return;
  const RemoteManifest manifest = world.read_manifest(world.id);
  check_manifest(home, world.swarm.replicated_log(), manifest, world.official_log);
  // A replica that has other records at these offsets deletes them too.
  for (Node& replica : world.nodes)
    replica.model().allow_removal_below(manifest.start);
}

void expect_completed(Node& node, std::size_t log, const std::string& name,
                      const std::function<Status()>& call) {
  if (!node.can_use(log)) return;
  Status status = call();
  for (int i = 0; i < 5 && !status.ok() && status.error().code == ErrorCode::kBusy; ++i)
    status = call();
  node.expect_ok(status,
                 node.swarm.is_tiered(log) ? Invariant::kTieringStuck : Invariant::kCallHangs, log,
                 name);
}

void expect_synced(Node& node, std::size_t log) {
  expect_completed(node, log, "sync_remote", [&] { return node.handle(log).sync_remote(); });
}

void check_uploads(Node& node, std::size_t log) {
  if (!node.can_use(log)) return;
  const LogOffsets offsets = node.handle(log).offsets();
  const Offset due = segment_boundary(node, log, offsets.last_stable);
  expect_synced(node, log);
  const RemoteManifest manifest = manifest_of(node, log);
  node.expect(
      manifest.end >= due, Invariant::kTieringStuck, log,
      "the uploads end at " + std::to_string(manifest.end) + ", not " + std::to_string(due));
  const std::set<std::string> listed = listed_keys(manifest);
  for (const std::string& key : keys_of(node.world, manifest.log)) {
    node.expect(listed.contains(key) || key == object_key(manifest.log, kManifestObject),
                Invariant::kLeak, log, "the unlisted object " + key + " is not deleted");
  }
  const Result<std::vector<Error>> faults = verify_remote_log(*node.world.bucket, manifest);
  node.expect(faults.ok() && faults->empty(), Invariant::kBucketLoses, log,
              "a listed object is corrupt");
}

void check_local_retention(Node& node, std::size_t log, sim::Random& random) {
  if (!node.can_use(log) || !node.judge("flush", node.handle(log).flush())) return;
  finish_background_work(node);
  const Offset synced_end = node.handle(log).state().value().recovery_point;
  const Offset due = segment_boundary(node, log, std::min(manifest_of(node, log).end, synced_end));
  expect_synced(node, log);
  apply_retention(node, log, random);
  const Offset start = node.handle(log).offsets().local_start;
  node.expect(node.known.options[log].local_retention_bytes != 0 || start >= due,
              Invariant::kTieringStuck, log,
              "the uploaded segments from " + std::to_string(start) + " to " + std::to_string(due) +
                  " are kept locally");
}

void check_replica_progress(World& world, sim::Random& random) {
  const std::size_t log = world.swarm.replicated_log();
  ensure_leader(world, random);
  if (world.leader == nullptr) return;
  Node& leader = *world.leader;
  LogOptions options = world.options;
  options.remote_storage_enable = true;
  options.remote_copy_disable = false;
  configure(world, options);
  sync_remote(world, leader, random);  // there may be no manifest yet
  for (Node& replica : world.nodes)
    sync_remote(world, replica, random);
  // A changed setting makes the leader write a manifest. That decides the fate of all objects, and
  // shows the followers, which have just read the previous one, that tiering is on.
  options.file_delete_delay_ms = next_record_id(leader);
  configure(world, options);
  roll_log(leader, log, random);
  if (!leader.is_usable() || !leader.judge("flush", leader.replicated()->flush())) return;
  world.committed_end = leader.history().end();

  leader.judge("set_high_watermark",
               leader.replicated()->set_high_watermark(world.committed_end).status());
  check_uploads(leader, log);
  for (Node& replica : world.nodes) {
    for (int tries = 0; tries < 100 && &replica != &leader; ++tries) {
      follow(world, replica, random);
      if (replica.history().end() == leader.history().end()) break;
    }
    replica.expect(replica.history().common_end(leader.history()) == leader.history().end(),
                   Invariant::kTieringStuck, log, "the follower does not catch up");
    // Without a listed segment to compare, a follower takes the log start offset only from its
    // leader. A broker sends it in every response, but `follow` often withholds it.
    if (&replica != &leader && replica.is_usable() && leader.is_usable() &&
        world.read_manifest(world.id).segments.empty())
      adopt_log_start(replica, leader.replicated()->offsets().log_start);
    check_local_retention(replica, log, random);
    if (replica.is_usable())
      read_pages(world, replica, replica.replicated()->offsets().log_start, 1000, random);
  }
}

}  // namespace oncelog::torture::store_level
