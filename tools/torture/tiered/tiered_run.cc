// Draws the configuration, the steps and the faults of a seed, and runs them.
#include "tools/torture/sim/tiered_run.h"

#include <array>
#include <cerrno>
#include <string>
#include <utility>

#include "storage/base/unique_number.h"
#include "tools/torture/tiered/steps.h"

namespace oncelog::torture {
namespace tiered {
namespace {

using Operation = void (*)(World&, Replica&, sim::Random&);

Setup draw_setup(sim::Random& random) {
  Setup setup;
  setup.replicas = one_of<std::size_t>(random, {1, 2, 2, 3});
  setup.assigns_epochs = setup.replicas > 1 || random.percent(50);
  setup.list_entries_max = one_of<std::size_t>(random, {4, 1000});
  StoreOptions& store = setup.store;
  store.driver = Driver::kCaller;
  store.background = random.percent(40);
  store.retention_interval_ms = store.remote.interval_ms = 100;
  store.recovery_threads = 1;
  store.cluster_id = "AAAAAAAAAAAAAAAAAAAAAg";
  if (random.percent(40)) store.commit = CommitStrategy::kSharedJournal;
  store.journal_bytes_max = 64 << 10;
  store.journal_memory_bytes = 16 << 10;
  store.reserve_bytes = 64 << 10;
  store.shards_per_directory = random.percent(20) ? 2 : 1;
  store.verify_identity = setup.replicas > 1 && random.percent(50);
  store.remote.block_bytes = one_of<std::int64_t>(random, {1, 250, 1 << 20});
  store.remote.cache_bytes = one_of<std::int64_t>(random, {0, 4000, 1 << 20});
  return setup;
}

LogOptions draw_options(const Setup& setup, sim::Random& random) {
  LogOptions options;
  if (random.percent(30)) options.segment_ms = 20'000;
  options.segment_index_bytes = 4096;
  options.index_interval_bytes = one_of<std::int64_t>(random, {1, 300, 4096});
  options.file_delete_delay_ms = random.percent(80) ? 0 : 500;
  options.zero_ahead_commits = kUnlimited;
  if (random.percent(30)) options.durability = Durability::kWritten;
  if (setup.replicas > 1) options.visibility = Visibility::kEmbedder;
  options.remote_storage_enable = random.percent(90);
  options.remote_delete_on_disable = !options.remote_storage_enable;
  draw_limits(options, random);
  return options;
}

std::string describe_setup(const World& world) {
  const StoreOptions& store = world.setup.store;
  return "tiered workload of seed " + std::to_string(world.run.seed) + ": " +
         std::to_string(world.setup.replicas) + " replicas, " +
         std::to_string(store.shards_per_directory) + " shards in each data directory" +
         (store.commit == CommitStrategy::kSharedJournal ? ", shared journal" : "") +
         (store.background ? ", background work" : "") +
         (world.options.durability == Durability::kWritten ? ", appends without syncs" : "");
}

Replica& draw_replica(World& world, bool prefers_leader, sim::Random& random) {
  if (prefers_leader && world.leader != nullptr && random.percent(80)) return *world.leader;
  return world.replicas[random.below(world.replicas.size())];
}

void produce(World& world, Replica& replica, sim::Random& random) {
  append_batches(world, replica, random);
  for (Replica& follower : world.replicas) {
    if (!follower.leads && random.percent(60)) follow(world, follower, random);
  }
  raise_high_watermark(world, replica, random);
}

void tier(World& world, Replica& replica, sim::Random& random) {
  sync_remote(world, replica, random);
  apply_retention(world, replica, random);
}

void take_over(World& world, Replica& replica, sim::Random& random) {
  if (random.percent(60)) follow(world, replica, random);
  Replica* const deposed = world.leader;
  elect(world, replica, random);
  // Both logs grow, so that the deposed leader's can reach past the bucket's end with other
  // batches.
  for (std::uint64_t left = random.below(3); left > 0 && deposed != nullptr; --left) {
    append_batches(world, *deposed, random);
    append_batches(world, *deposed, random);
    append_batches(world, replica, random);
  }
  raise_high_watermark(world, replica, random);
  if (random.percent(40)) return;
  tier(world, replica, random);
  if (deposed != nullptr && !world.is_nested && random.percent(40)) elect(world, *deposed, random);
}

void read_remote(World& world, Replica& replica, sim::Random& random) {
  check_reads(world, replica, random);
  if (world.is_usable(replica) && !replica.log->remote_state().needs_restart)
    read_pages(world, replica, replica.log->offsets().log_start, 30, random);
}

void replace_disk(World& world, Replica& replica, sim::Random& random) {
  lose_disk(world, replica, random);
  follow(world, replica, random);
}

/// Runs other operations while a sync or a fetch waits for the bucket.
void overlap(World& world, Replica& replica, sim::Random& random) {
  if (!world.is_usable(replica)) return;
  // A download in the background would run them inside the store's own loop.
  finish_background_work(replica);
  const bool reads = random.percent(25);
  world.is_nested = true;
  std::uint64_t requests_left = random.below(reads ? 2 : 8);
  world.interference = [&] {
    if (requests_left-- > 0) return;
    world.interference = nullptr;
    for (std::uint64_t left = 1 + random.below(4); left > 0; --left) {
      Replica& other = draw_replica(world, false, random);
      const Operation operation =
          reads ? one_of<Operation>(random, {apply_retention, delete_records})
                : one_of<Operation>(
                      random, {produce, produce, tier, tier, delete_records, follow, take_over,
                               take_over, truncate_follower, move_log, reconfigure});
      // A restart from the bucket would wait for the outer call.
      if (operation != take_over || &other != &replica) operation(world, other, random);
    }
  };
  if (reads) {
    read_pages(world, replica, replica.log->offsets().log_start, 1, random);
  } else {
    sync_remote(world, replica, random);
  }
  world.interference = nullptr;
  world.is_nested = false;
}

enum class Faults : std::uint8_t { kNone, kBucket, kAll };

struct StepKind {
  std::string_view name;
  Operation run;
  std::uint64_t percent;
  bool prefers_leader = false;
  Faults faults = Faults::kAll;
};

constexpr auto kStepKinds =
    std::to_array<StepKind>({{"produce", produce, 26, true},
                             {"upload", tier, 13, true},
                             {"tier", tier, 9},
                             {"follow", follow, 5},
                             {"read", read_remote, 5},
                             {"roll", roll, 2},
                             {"delete_records", delete_records, 2, true},
                             {"configure", reconfigure, 3},
                             {"elect", take_over, 6},
                             {"truncate", truncate_follower, 2},
                             {"reopen", reopen, 4},
                             {"lose_copy", lose_manifest_copy, 2, false, Faults::kNone},
                             {"lose_disk", replace_disk, 3},
                             {"backup", back_up, 2},
                             {"move", move_log, 1},
                             {"idle", idle, 4},
                             {"overlap", overlap, 9, true, Faults::kBucket},
                             {"lose_manifest", lose_manifest, 1, false, Faults::kNone},
                             {"progress", check_progress, 1, false, Faults::kNone}});

const StepKind& draw_kind(sim::Random& random) {
  std::uint64_t left = random.below(100);
  for (const StepKind& kind : kStepKinds) {
    if (left < kind.percent) return kind;
    left -= kind.percent;
  }
  return kStepKinds.front();
}

/// Either some requests have any fault, or all from a certain one on have the same.
void arm_bucket_faults(World& world, sim::Random& random) {
  const auto draw_fault = [](sim::Random& from) {
    return one_of(from, {BucketFault::kOutage, BucketFault::kLostReply, BucketFault::kLateWrite,
                         BucketFault::kWrongBytes, BucketFault::kIgnored});
  };
  if (random.percent(60)) {
    world.bucket_faults = [&world, draw_fault,
                           own = sim::Random(random.next())](const BucketRequest&) mutable {
      if (own.percent(10)) world.bucket->deliver_late_writes();
      return own.percent(20) ? draw_fault(own) : BucketFault::kNone;
    };
    return;
  }
  const std::uint64_t first = world.bucket->request_count() + random.below(8);
  world.bucket_faults = [&world, first, fault = draw_fault(random)](const BucketRequest&) {
    return world.bucket->request_count() > first ? fault : BucketFault::kNone;
  };
}

void arm_disk_fault(Machine& machine, sim::Random& random) {
  const std::uint64_t kind = random.below(10);
  if (kind < 5) return machine.crash_after(random.below(12U << random.below(5)));
  if (kind < 8) return machine.inject_any(random);
  if (kind < 9) return machine.fill_disk(one_of<std::int64_t>(random, {0, 4 << 10, 16 << 10}));
  machine.inject(
      {.on = one_of(random, {FaultPoint::kOpen, FaultPoint::kCreate, FaultPoint::kFsyncDir}),
       .nth = draw_offset(1, 6, random),
       .times = draw_offset(1, 20, random),
       .sys_errno = EMFILE},
      FaultKind::kNoDescriptors);
}

/// Ends the faults, restarts what they have stopped, and elects a leader if there is none.
void finish_step(World& world, sim::Random& random) {
  world.clear_bucket_faults();
  for (Replica& replica : world.replicas) {
    replica.machine.clear_faults();
    if (!replica.machine.has_crashed()) replica.machine.reboot();
    // A log that has survived a fault continues for some steps.
    if (replica.machine.met_fault() && random.percent(40)) replica.needs_reopen = true;
    recover(world, replica, random);
    const std::int64_t lag_ms = world.now_ms() - replica.machine.clock().wall_ms();
    replica.machine.clock().advance_ms(lag_ms);
  }
  if (random.percent(20)) world.bucket->deliver_late_writes();
  while (world.leader == nullptr && world.tally.violations == 0) {
    Replica* candidate = &draw_replica(world, false, random);
    for (Replica& replica : world.replicas) {
      if (!is_in_sync(world, *candidate) && is_in_sync(world, replica)) candidate = &replica;
    }
    elect(world, *candidate, random);
    for (Replica& replica : world.replicas)
      recover(world, replica, random);
  }
  if (world.tally.violations > 0) return;
  world.committed_end = std::max(world.committed_end, world.leader->log->offsets().high_watermark);
  check_bucket(world);
  for (Replica& replica : world.replicas)
    check_offsets(world, replica);
}

void run_step(World& world, const StepKind& kind, std::size_t number, sim::Random& random) {
  Replica& replica = draw_replica(world, kind.prefers_leader, random);
  world.step = "step " + std::to_string(number) + " (" + std::string(kind.name) + ')';
  world.trace('#' + std::to_string(number) + ' ' + std::string(kind.name) + " on replica " +
              std::to_string(replica.number));
  world.met_bucket_fault = false;
  if (kind.faults != Faults::kNone && random.percent(kind.run == read_remote ? 80 : 30))
    arm_bucket_faults(world, random);
  if (kind.faults == Faults::kAll && random.percent(kind.run == produce ? 8 : 25))
    arm_disk_fault(replica.machine, random);
  kind.run(world, replica, random);
  finish_step(world, random);
  world.met_bucket_fault = false;
  check_reads(world, replica, random);
}

void run_steps(World& world, const std::vector<std::uint64_t>& steps, sim::Random& random) {
  world.step = "the first start";
  finish_step(world, random);
  std::size_t number = 0;
  for (const std::uint64_t seed : steps) {
    if (world.tally.violations > 0) return;
    sim::Random own(seed);
    run_step(world, draw_kind(own), ++number, own);
  }
  for (Replica& replica : world.replicas)
    replica.needs_reopen = replica.machine.met_fault();
  finish_step(world, random);
  if (world.tally.violations > 0) return;
  run_step(world, kStepKinds.back(), ++number, random);
  world.step = "the topic's deletion";
  arm_bucket_faults(world, random);
  delete_topic(world, random);
}

}  // namespace
}  // namespace tiered

std::vector<std::uint64_t> draw_tiered_steps(std::uint64_t seed) {
  sim::Random random(sim::Random(seed ^ 0x7469657273U).next());
  std::vector<std::uint64_t> steps(30 + random.below(50));
  for (std::uint64_t& step : steps)
    step = random.next();
  return steps;
}

RunResult run_tiered_workload(const RunOptions& options) {
  const RepeatableNumbers repeatable_ids;
  sim::Random random(sim::Random(options.seed ^ 0x6275636B6574U).next());
  const tiered::Setup setup = tiered::draw_setup(random);
  RunResult result;
  tiered::World world(options, setup, result.tally);
  world.options = tiered::draw_options(setup, random);
  for (tiered::Replica& replica : world.replicas)
    replica.segment_bytes = tiered::one_of<std::int64_t>(random, {350, 500, 700, 1200});
  world.trace(tiered::describe_setup(world));
  tiered::run_steps(world, options.tiered_steps.value_or(draw_tiered_steps(options.seed)), random);
  for (const tiered::Replica& replica : world.replicas)
    result.trace_hash = sim::Random(result.trace_hash ^ replica.machine.trace_hash()).next();
  return result;
}

}  // namespace oncelog::torture
