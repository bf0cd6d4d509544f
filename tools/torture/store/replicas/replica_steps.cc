// The steps on the replicated log: uploads, deletion, settings, failovers and lost files.
#include <algorithm>
#include <string>
#include <utility>

#include "oncelog/bucket_history.h"

#include "tools/torture/store/steps.h"
#include "txn/log/remote/manifest.h"

namespace oncelog::torture::store_level {
namespace {

/// The usual checks then show that the stopped replica loses no record, and syncs again.
void adopt_on_stopped_replica(Node& replica, const std::string& directory) {
  replica.succeeded("adopt_bucket_history",
                    adopt_bucket_history(replica.machine.operator_process()->files(), directory));
}

}  // namespace

void sync_remote(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable()) return;
  Log& log = *replica.replicated();
  const Status synced =
      world.is_overlapping || random.percent(60)
          ? log.sync_remote()
          : replica.await<Status>([&log](auto done) { log.sync_remote(std::move(done)); });
  if (synced.ok()) ++world.report.tally.calls["Log::sync_remote"];
  if (!synced.ok() && world.leader != &replica) {
    const ErrorCode code = synced.error().code;
    const bool may_differ =
        replica.session.leads || log.remote_state().needs_restart ||
        replica.history().common_end(world.official()) < replica.history().end();
    // A later leader can delete the objects of a deposed one's upload.
    if (code == ErrorCode::kFencedLeaderEpoch ||
        (code == ErrorCode::kRemoteCorrupt && may_differ) ||
        (code == ErrorCode::kRemoteUnavailable && replica.session.leads))
      return replica.trace("  replica " + std::to_string(replica.number) + " is outdated");
  }
  replica.judge("sync_remote", synced);
}

void delete_on_leader(World& /*world*/, Node& replica, sim::Random& random) {
  if (!replica.is_usable() || !replica.session.leads) return;
  const LogOffsets offsets = replica.replicated()->offsets();
  const Offset last = random.percent(25) ? offsets.high_watermark
                                         : (offsets.log_start + offsets.high_watermark) / 2;
  const Offset offset = draw_offset(offsets.log_start, last, random);
  replica.model().allow_removal_below(offset);
  const Result<Offset> start = replica.replicated()->delete_records(offset);
  if (replica.judge("delete_records " + std::to_string(offset), start.status()))
    replica.model().start_min = std::max(replica.model().start_min, offset);
}

void configure(World& world, const LogOptions& options) {
  world.allow_retention();
  const bool was_tiered = std::exchange(world.options, options).remote_storage_enable;
  if (!was_tiered) world.bucket->deliver_late_writes();
  for (Node& replica : world.nodes) {
    if (!was_tiered || options.remote_storage_enable) break;
    const Offset end = std::max(world.read_manifest(world.id).end, world.official_log.uploaded_end);
    replica.model().allow_removal_below(end);
    world.official_log.allow_removal_below(end);
    forget_backups(replica, world.swarm.replicated_log());
  }
  for (Node& replica : world.nodes) {
    LogOptions& own = replica.known.options[world.swarm.replicated_log()];
    const std::int64_t segment_bytes = own.segment_bytes;  // it differs between the replicas
    own = options;
    own.segment_bytes = segment_bytes;
    replica.model().store_settings(own, false);
    if (!replica.is_usable()) continue;
    replica.changed(options.remote_storage_enable ? "set_options" : "set_options, untiered",
                    replica.replicated()->set_options(own));
    world.allow_retention();
  }
}

void draw_limits(LogOptions& options, sim::Random& random) {
  options.retention_ms = one_of<std::int64_t>(random, {-1, -1, -1, 60'000, 200'000});
  options.retention_bytes = one_of<std::int64_t>(random, {-1, -1, -1, 2000, 5000});
  options.local_retention_ms = one_of<std::int64_t>(random, {-2, 0, 20'000});
  options.local_retention_bytes = one_of<std::int64_t>(random, {-2, 0, 0, 0, 1000});
  options.remote_copy_disable = random.percent(8);
}

void reconfigure(World& world, Node& /*replica*/, sim::Random& random) {
  LogOptions options = world.options;
  draw_limits(options, random);
  options.remote_storage_enable = !options.remote_storage_enable || random.percent(70);
  options.remote_delete_on_disable = !options.remote_storage_enable;
  configure(world, options);
}

void advance_switch(World& world, Node& replica, sim::Random& random) {
  LogOptions options = world.options;
  const bool is_held = options.remote_copy_disable && options.remote_delete_on_disable;
  options.remote_storage_enable = options.remote_storage_enable && !is_held;
  options.remote_copy_disable = options.remote_storage_enable;
  options.remote_delete_on_disable = true;
  configure(world, options);
  if (!replica.is_usable() || !replica.session.leads) return;
  Log* const log = replica.replicated();
  const Offset start = draw_offset(log->offsets().log_start, log->offsets().local_start, random);
  replica.model().allow_removal_below(start);
  world.official_log.allow_removal_below(start);
  log->set_tiering_consent({.log_start = start});
  ++world.report.tally.calls["Log::set_tiering_consent"];
  sync_remote(world, replica, random);
  if (!replica.is_usable()) return;
  log->set_tiering_consent({.switch_serial = log->remote_state().switch_serial});
  if (random.percent(50)) sync_remote(world, replica, random);
}

void produce(World& world, Node& replica, sim::Random& random) {
  // A long pause outdates the segment's file. After a short one, retention is due while the last
  // batches are only in the journal.
  if (world.swarm.has_future_timestamps) {
    const std::int64_t pause_ms = random.percent(40) ? 61'000 : kMaintenanceIntervalMs;
    for (Node& node : world.nodes)
      node.machine.clock().advance_ms(pause_ms);
  }
  append_batches(replica, world.swarm.replicated_log(), random);
  for (Node& follower : world.nodes) {
    if (!follower.session.leads && random.percent(world.swarm.follow_percent))
      follow(world, follower, random);
  }
  raise_high_watermark(world, replica, random);
}

void tier(World& world, Node& replica, sim::Random& random) {
  sync_remote(world, replica, random);
  apply_retention(replica, world.swarm.replicated_log(), random);
}

void take_over(World& world, Node& replica, sim::Random& random) {
  if (random.percent(world.swarm.follow_percent)) follow(world, replica, random);
  Node* const deposed = world.leader;
  elect(world, replica, random);
  // Both logs grow, so that the deposed leader's can reach past the bucket's end with other
  // batches.
  for (std::uint64_t left = random.below(3); left > 0 && deposed != nullptr; --left) {
    append_batches(*deposed, world.swarm.replicated_log(), random);
    append_batches(*deposed, world.swarm.replicated_log(), random);
    append_batches(replica, world.swarm.replicated_log(), random);
  }
  raise_high_watermark(world, replica, random);
  if (random.percent(40)) return;
  tier(world, replica, random);
  if (deposed != nullptr && !world.is_overlapping && random.percent(40))
    elect(world, *deposed, random);
}

void read_remote(World& world, Node& replica, sim::Random& random) {
  check_reads(world, replica, random);
  if (replica.is_usable() && !replica.replicated()->remote_state().needs_restart)
    read_pages(world, replica, replica.replicated()->offsets().log_start, 30, random);
}

/// Runs other operations while a sync or a fetch waits for the bucket.
void overlap_replicas(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable()) return;
  // A download in the background would run them inside the store's own loop.
  finish_background_work(replica);
  const bool reads = random.percent(25);
  world.is_overlapping = true;
  std::uint64_t requests_left = random.below(reads ? 2 : 8);
  world.interference = [&] {
    if (requests_left-- > 0) return;
    world.interference = nullptr;
    for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
      Node& other = world.nodes[random.below(world.nodes.size())];
      if (other.is_usable() && random.percent(reads ? 50 : 9)) {
        (reads ? apply_retention : move_log)(other, world.swarm.replicated_log(), random);
        continue;
      }
      const auto operation =
          reads ? delete_on_leader
                : one_of(random, {produce, produce, tier, tier, delete_on_leader, follow, take_over,
                                  take_over, truncate_follower, reconfigure});
      // A restart from the bucket would wait for the outer call.
      if (operation != take_over || &other != &replica) operation(world, other, random);
    }
  };
  if (reads) {
    read_pages(world, replica, replica.replicated()->offsets().log_start, 1, random);
  } else {
    sync_remote(world, replica, random);
  }
  world.interference = nullptr;
  world.is_overlapping = false;
}

void finish_background_work(Node& replica) {
  // A persistent fault can make work repeat.
  for (int rounds = 0; rounds < 10'000 && !replica.machine.has_crashed(); ++rounds) {
    const std::size_t handled = replica.store().poll(0);
    if (handled + replica.machine.process().executor().run_pending() == 0) return;
  }
}

void lose_manifest_copy(World& world, Node& replica, sim::Random& random) {
  if (!replica.is_usable() || !world.options.remote_storage_enable) return;
  if (replica.machine.met_fault()) return;  // a failed move may have changed the directory
  const std::string directory = replica.replicated()->directory();
  const std::string path = directory + '/' + std::string(kManifestCopyFile);
  stop_store(replica, random);
  if (random.percent(40)) {
    adopt_on_stopped_replica(replica, directory);
    if (random.percent(50)) return;
  }
  const auto copy = read_manifest_copy(replica.machine.operator_process()->files(), directory);
  // Only the copy distinguishes an unpublished deletion from a hole between the tiers.
  if (copy.ok() && *copy && (*copy)->start <= world.read_manifest(world.id).end) {
    SimDisk& disk = replica.machine.disk();
    std::vector<std::byte> bytes = disk.read_file(path).value();
    bytes[random.below(bytes.size())] ^= std::byte{4};
    replica.judge("losing the copy",
                  random.percent(50) ? disk.remove_file(path) : disk.write_file(path, bytes));
    // The start falls back, perhaps below what the replica has ever had.
    replica.model().start_min = 0;
    world.producers_from = std::max(world.producers_from, (*copy)->start);
  }
}

void lose_disk(World& world, Node& replica, sim::Random& random) {
  const std::size_t log = world.swarm.replicated_log();
  world.allow_retention();
  if (!discard_local_log(replica, log)) return;

  const std::optional<Backup> backup = find_backup(replica, log);
  forget_backups(replica, log);
  const bool is_restored = backup && copy_back(replica, log, *backup, random);
  replica.model().records.clear();
  if (is_restored) replica.model().records = backup->logs.at(log).candidates.back().records;
  replica.model().awaits_bucket = false;
  start_store(replica, random);
  follow(world, replica, random);
}

}  // namespace oncelog::torture::store_level
