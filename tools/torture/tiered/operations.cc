// Uploads, retention, deletion and changes of settings.
#include <algorithm>
#include <string>
#include <utility>

#include "tools/torture/tiered/steps.h"

namespace oncelog::torture::tiered {

void sync_remote(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica)) return;
  Log& log = *replica.log;
  const Status synced =
      world.is_nested || random.percent(60)
          ? log.sync_remote()
          : world.await<Status>(replica, [&log](auto done) { log.sync_remote(std::move(done)); });
  if (synced.ok()) ++world.tally.calls["Log::sync_remote"];
  if (!synced.ok() && world.leader != &replica) {
    const ErrorCode code = synced.error().code;
    const bool may_differ = replica.leads || log.remote_state().needs_restart ||
                            replica.history.common_end(world.official) < replica.history.end();
    // A later leader can delete the objects of a deposed one's upload.
    if (code == ErrorCode::kFencedLeaderEpoch ||
        (code == ErrorCode::kRemoteCorrupt && may_differ) ||
        (code == ErrorCode::kRemoteUnavailable && replica.leads))
      return world.trace("  replica " + std::to_string(replica.number) + " is outdated");
  }
  world.succeeded(replica, "sync_remote", synced);
}

void apply_retention(World& world, Replica& replica, sim::Random& /*random*/) {
  if (world.is_usable(replica))
    world.succeeded(replica, "apply_retention", replica.log->apply_retention().status());
}

void roll(World& world, Replica& replica, sim::Random& /*random*/) {
  if (world.is_usable(replica)) world.changed(replica, "roll", replica.log->roll().status());
}

void delete_records(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica) || !replica.leads) return;
  const LogOffsets offsets = replica.log->offsets();
  const Offset last = random.percent(25) ? offsets.high_watermark
                                         : (offsets.log_start + offsets.high_watermark) / 2;
  const Offset offset = draw_offset(offsets.log_start, last, random);
  replica.history.allow_deletion(offset);
  const Result<Offset> start = replica.log->delete_records(offset);
  if (world.succeeded(replica, "delete_records " + std::to_string(offset), start.status()))
    replica.deleted_end = std::max(replica.deleted_end, offset);
}

void configure(World& world, const LogOptions& options) {
  world.allow_retention();
  const bool was_tiered = std::exchange(world.options, options).remote_storage_enable;
  if (!was_tiered) world.bucket->deliver_late_writes();
  for (Replica& replica : world.replicas) {
    if (!was_tiered || options.remote_storage_enable) break;
    const Offset end = std::max(world.read_manifest().end, world.uploaded_end);
    replica.history.allow_deletion(end);
    world.official.allow_deletion(end);
    replica.backup = {};
  }
  for (Replica& replica : world.replicas) {
    if (!world.is_usable(replica)) continue;
    world.changed(replica, options.remote_storage_enable ? "set_options" : "set_options, untiered",
                  replica.log->set_options(world.options_of(replica)));
  }
}

void draw_limits(LogOptions& options, sim::Random& random) {
  options.retention_ms = one_of<std::int64_t>(random, {-1, -1, -1, 60'000, 200'000});
  options.retention_bytes = one_of<std::int64_t>(random, {-1, -1, -1, 2000, 5000});
  options.local_retention_ms = one_of<std::int64_t>(random, {-2, 0, 20'000});
  options.local_retention_bytes = one_of<std::int64_t>(random, {-2, 0, 0, 0, 1000});
  options.remote_copy_disable = random.percent(8);
}

void reconfigure(World& world, Replica& /*replica*/, sim::Random& random) {
  LogOptions options = world.options;
  draw_limits(options, random);
  options.remote_storage_enable = !options.remote_storage_enable || random.percent(70);
  options.remote_delete_on_disable = !options.remote_storage_enable;
  configure(world, options);
}

void idle(World& world, Replica& /*replica*/, sim::Random& random) {
  const std::int64_t pause_ms = one_of<std::int64_t>(random, {200, 1500, 25'000});
  for (Replica& replica : world.replicas) {
    replica.machine.clock().advance_ms(pause_ms);
    for (std::uint64_t left = random.below(60); left > 0 && world.is_usable(replica); --left)
      replica.store->poll(10'000'000);
  }
}

}  // namespace oncelog::torture::tiered
