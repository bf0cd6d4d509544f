// Stops and starts replicas, and loses, copies and moves their files.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "tools/torture/harness/sim_crash.h"
#include "tools/torture/tiered/steps.h"
#include "txn/engine/remote/manifest.h"

namespace oncelog::torture::tiered {
namespace {

std::vector<std::string> data_dirs(int number) {
  return {"/a" + std::to_string(number), "/b" + std::to_string(number)};
}

void stop(World& world, Replica& replica, sim::Random& random) {
  if (world.is_usable(replica) && random.percent(40))
    world.succeeded(replica, "close", replica.store->close());
  const SimCrash crash = SimCrash::draw(random, 40, kLossyPowerCuts);
  world.trace("  replica " + std::to_string(replica.number) + ' ' + crash.describe());
  crash.apply(replica.machine.disk());
  // The store finishes its queued calls when it is destroyed.
  const auto faults =
      std::exchange(world.bucket_faults, [](const BucketRequest&) { return BucketFault::kOutage; });
  const bool met_fault = world.met_bucket_fault;
  replica.log = nullptr;
  replica.store = nullptr;
  world.bucket_faults = faults;
  world.met_bucket_fault = met_fault;
  if (replica.machine.has_crashed()) replica.machine.reboot();
  replica.leads = replica.needs_reopen = false;
  if (world.leader == &replica) world.leader = nullptr;
}

Status open_replica(World& world, Replica& replica) {
  StoreOptions options = world.setup.store;
  options.data_dirs = data_dirs(replica.directories);
  options.io = replica.machine.io();
  options.remote.store = world.bucket;
  options.listener = [&world, &replica](const StoreEvent& event) {
    if (world.run.trace) {
      const std::string line = to_string(event);
      world.trace("   replica " + std::to_string(replica.number) + ' ' +
                  line.substr(0, line.find("\\n")));  // without the details
    }
    if (event.kind == StoreEvent::Kind::kDamaged && !replica.machine.met_fault() &&
        !replica.machine.has_crashed())
      world.expect(false, Invariant::kFalseAlarm, replica, event.message);
  };
  ONCELOG_TRY_ASSIGN(replica.store, Store::open(options));
  const LogOptions settings = world.options_of(replica);
  auto log = replica.store->open_log(world.id.name, settings, IfMissing::kFail);
  if (!log.ok() && log.error().code == ErrorCode::kNotFound)
    log = replica.store->create_logs({{world.id.name, settings, world.id.topic_id}}).front().log;
  ONCELOG_TRY_ASSIGN(replica.log, std::move(log));
  return {};
}

bool start(World& world, Replica& replica, sim::Random& random) {
  replica.machine.start_process(random.next(), "");
  ++world.tally.tiered_states;
  return world.changed(replica, "open", open_replica(world, replica));
}

}  // namespace

void adopt_log_end(World& world, Replica& replica) {
  const Offset end = replica.log->offsets().log_end;
  const std::string ends = "the log ends at offset " + std::to_string(end);
  world.expect(end >= replica.durable_end, Invariant::kAcknowledgedLost, replica,
               ends + ", but was durable up to " + std::to_string(replica.durable_end));
  world.expect(end <= replica.history.end(), Invariant::kCameBack, replica,
               ends + ", past its last batch at " + std::to_string(replica.history.end()));
  world.allow_retention();
  replica.history.truncate(end);
}

void recover(World& world, Replica& replica, sim::Random& random) {
  if (world.is_usable(replica) || world.tally.violations > 0) return;
  reopen(world, replica, random);
}

bool restart_process(World& world, Replica& replica, sim::Random& random) {
  stop(world, replica, random);
  return start(world, replica, random);
}

void reopen(World& world, Replica& replica, sim::Random& random) {
  const bool was_complete = replica.history.common_end(world.official) == world.official.end();
  if (!restart_process(world, replica, random)) return;
  adopt_log_end(world, replica);
  // Without followers, a power loss needs no restart from the bucket, whatever it has removed.
  if (world.replicas.size() == 1 && was_complete)
    world.committed_end = std::min(world.committed_end, replica.history.common_end(world.official));
}

void finish_background_work(Replica& replica) {
  // A persistent fault can make work repeat.
  for (int rounds = 0; rounds < 10'000 && !replica.machine.has_crashed(); ++rounds) {
    const std::size_t handled = replica.store->poll(0);
    if (handled + replica.machine.process().executor().run_pending() == 0) return;
  }
}

void lose_manifest_copy(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica) || !world.options.remote_storage_enable) return;
  if (replica.machine.met_fault()) return;  // a failed move may have changed the directory
  const std::string directory = replica.log->directory();
  const std::string path = directory + '/' + std::string(kManifestCopyFile);
  stop(world, replica, random);
  const auto copy = read_manifest_copy(replica.machine.operator_process()->files(), directory);
  // Only the copy distinguishes an unpublished deletion from a hole between the tiers.
  if (copy.ok() && *copy && (*copy)->start <= world.read_manifest().end) {
    SimDisk& disk = replica.machine.disk();
    std::vector<std::byte> bytes = disk.read_file(path).value();
    bytes[random.below(bytes.size())] ^= std::byte{4};
    world.succeeded(replica, "losing the copy",
                    random.percent(50) ? disk.remove_file(path) : disk.write_file(path, bytes));
    // The start falls back, perhaps below what the replica has ever had.
    replica.deleted_end = 0;
    world.producers_from = std::max(world.producers_from, (*copy)->start);
  }
  reopen(world, replica, random);
}

void lose_disk(World& world, Replica& replica, sim::Random& random) {
  stop(world, replica, random);
  world.allow_retention();
  Backup backup = std::exchange(replica.backup, {}).value_or(Backup{++world.last_number, {}});
  replica.directories = backup.directories;
  replica.history = std::move(backup.history);
  replica.durable_end = replica.deleted_end = 0;
  if (start(world, replica, random)) adopt_log_end(world, replica);
}

void back_up(World& world, Replica& replica, sim::Random& /*random*/) {
  if (!world.is_usable(replica)) return;
  const int number = ++world.last_number;
  const Result<Offset> end = replica.log->checkpoint_to(data_dirs(number).front());
  if (world.succeeded(replica, "checkpoint_to", end.status()))
    replica.backup = {number, replica.history};
}

void move_log(World& world, Replica& replica, sim::Random& /*random*/) {
  if (!world.is_usable(replica)) return;
  const std::vector<std::string> dirs = data_dirs(replica.directories);
  const std::string& target = dirs[replica.log->directory().starts_with(dirs[0] + '/') ? 1 : 0];
  world.succeeded(replica, "move_log", replica.store->move_log(world.id.name, target));
}

}  // namespace oncelog::torture::tiered
