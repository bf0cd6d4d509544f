// The table of steps. Selects a step's node, log and faults, runs it, and recovers afterwards.
#include <algorithm>
#include <array>
#include <utility>

#include "storage/base/assert.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

void crash_in_step(Node& node, sim::Random& random) {
  node.machine.crash_after(random.below(4U << random.below(7)));
  // With bulk data, most crashes are aimed at the order of direct groups and decisions.
  const bool hits_commit = node.swarm.has_bulk && random.percent(75);
  if (hits_commit) node.machine.crash_after(random.below(16));
  for (int i = 0; i < (hits_commit ? 8 : 3) && node.is_running() && !node.session.needs_restart;
       ++i) {
    Step step = draw_step(node.swarm, random);
    if (hits_commit) step.kind = "transaction";
    if (step.kind != "crash") perform_within(node, step);
  }
  crash(node, random);
  if (random.percent(15) && node.swarm.allows_outages() && !node.has_outage())
    begin_or_end_outage(node, random);
}

void delete_any_logs(Node& node, sim::Random& random) {
  delete_logs(node, random.below(node.swarm.logs), random);
}

template <auto Run>
void on_node(Node& node, std::size_t /*log*/, sim::Random& random) {
  Run(node, random);
}

template <auto Run>
void on_replica(Node& node, std::size_t /*log*/, sim::Random& random) {
  Run(node.world, node, random);
}

/// What a step acts on. It is enabled only in runs that have such a thing.
enum class StepTarget : std::uint8_t {
  kAnyNode,
  kHome,  ///< the first node, if it has own logs
  kCoordinator,
  kReplica,
  kLeader,  ///< or sometimes another replica
  kAnyLog,
  kLocalLog,  ///< an own log or an internal topic
  kOwnLog,
  kUncoordinatedLog,
  kPlainLog,
  kTieredLog,
};
using enum StepTarget;

constexpr unsigned kFrequent = 1;   ///< it gets fewer faults, which are aimed at changes of names
constexpr unsigned kIntact = 2;     ///< its checks need files without corruption
constexpr unsigned kOutermost = 4;  ///< it does not run within another step
constexpr unsigned kNoDiskFaults = 8 | kOutermost;
constexpr unsigned kNoFaults = 16 | kNoDiskFaults;
constexpr unsigned kCorrupts = 32 | kNoFaults;

struct StepRow {
  std::string_view name;
  LogStep run;
  StepTarget target;
  unsigned traits;
  std::uint32_t store_percent;  // of the seeds of that subset enable it
  std::uint32_t store_weight;
  std::uint32_t corruption_weight;
  std::uint32_t tiered_weight;

  bool is(unsigned trait) const { return (traits & trait) == trait; }
  bool is_for_replicas() const { return target == kReplica || target == kLeader; }
};

constexpr auto kStepTable = std::to_array<StepRow>({
    {"append", append_to, kOwnLog, kFrequent, 100, 22, 4, 18},
    {"batches", append_batches, kPlainLog, kFrequent, 0, 0, 26, 0},
    {"replicate", replicate_to, kPlainLog, 0, 55, 10, 0, 0},
    {"burst", on_node<append_burst>, kHome, 0, 10, 2, 0, 0},
    {"transaction", on_node<run_transaction>, kCoordinator, kFrequent, 100, 18, 22, 0},
    {"end_transactions", on_node<end_transactions>, kCoordinator, kIntact, 50, 3, 0, 0},
    {"group_offsets", on_node<change_group>, kCoordinator, 0, 50, 5, 8, 0},
    {"roll", roll_log, kAnyLog, 0, 50, 6, 0, 2},
    {"truncate", truncate_log, kUncoordinatedLog, 0, 50, 7, 4, 0},
    {"delete_records", delete_records, kOwnLog, 0, 50, 8, 2, 4},
    {"compact", compact_log, kLocalLog, 0, 50, 8, 6, 0},
    {"scrub", scrub_log, kAnyLog, 0, 30, 2, 2, 0},
    {"set_options", set_log_options, kOwnLog, 0, 55, 7, 0, 2},
    {"maintain", maintain_log, kOwnLog, 0, 60, 7, 0, 0},
    {"idle", on_node<idle>, kAnyNode, 0, 0, 0, 1, 4},
    {"reopen_log", reopen_log, kOwnLog, kIntact, 40, 4, 0, 0},
    {"create", on_node<create_logs>, kHome, kIntact, 100, 5, 0, 1},
    {"delete", on_node<delete_any_logs>, kHome, kIntact, 60, 7, 0, 0},
    {"move", move_log, kAnyLog, 0, 65, 10, 4, 1},
    {"backup", back_up, kAnyLog, 0, 60, 8, 2, 4},
    {"overlap", overlap_operations, kLocalLog, 0, 50, 12, 26, 10},
    {"read", on_node<read_concurrently>, kHome, kIntact, 50, 14, 0, 0},
    {"fetch", read_committed, kOwnLog, kNoFaults, 0, 0, 5, 2},
    {"consume", consume_log, kOwnLog, kIntact | kNoFaults, 30, 2, 0, 2},
    {"read_only", read_without_store, kOwnLog, kIntact | kNoFaults, 30, 2, 0, 2},
    {"restart", on_node<restart_store>, kAnyNode, 0, 70, 4, 2, 4},
    {"crash", on_node<crash_in_step>, kHome, kOutermost, 75, 6, 1, 0},
    {"restore", on_node<restore_backup>, kHome, kIntact, 50, 4, 0, 0},
    {"offline", on_node<work_offline>, kHome, kIntact, 35, 3, 0, 0},
    {"change_directories", on_node<change_directories>, kHome, kIntact, 35, 3, 0, 0},
    {"outage", on_node<begin_or_end_outage>, kHome, kIntact, 40, 6, 0, 0},
    {"fill_disk", on_node<fill_disk>, kHome, kOutermost, 25, 4, 0, 0},
    {"steady", on_node<append_steadily>, kHome, kFrequent, 5, 1, 0, 0},
    {"dropped_truncation", drop_truncation, kPlainLog, kIntact | kNoDiskFaults, 20, 2, 0, 0},
    {"lasting_fault", fail_through_close, kOwnLog, kIntact, 30, 6, 0, 0},
    {"link_partition", link_partition, kOwnLog, kIntact, 15, 2, 0, 0},
    {"quota", append_marker_over_quota, kPlainLog, kNoFaults, 0, 0, 3, 0},
    {"corrupt", corrupt_open_log, kLocalLog, kCorrupts, 0, 0, 9, 0},
    {"corrupt_closed", corrupt_closed_log, kLocalLog, kCorrupts, 0, 0, 4, 0},
    {"replace", replace_segments, kLocalLog, kCorrupts, 0, 0, 4, 0},
    {"repair", repair_offline, kLocalLog, kCorrupts, 0, 0, 3, 0},
    {"undo", on_node<end_corruption>, kHome, kCorrupts, 0, 0, 1, 0},
    {"upload", upload_log, kTieredLog, 0, 0, 0, 0, 12},
    {"produce", on_replica<produce>, kLeader, kFrequent, 0, 0, 0, 26},
    {"tier_leader", on_replica<tier>, kLeader, 0, 0, 0, 0, 13},
    {"tier", on_replica<tier>, kReplica, 0, 0, 0, 0, 9},
    {"follow", on_replica<follow>, kReplica, 0, 0, 0, 0, 5},
    {"read_replica", on_replica<read_remote>, kReplica, 0, 0, 0, 0, 5},
    {"delete_on_leader", on_replica<delete_on_leader>, kLeader, 0, 0, 0, 0, 2},
    {"configure", on_replica<reconfigure>, kReplica, 0, 0, 0, 0, 3},
    {"advance_switch", on_replica<advance_switch>, kLeader, 0, 0, 0, 0, 2},
    {"elect", on_replica<take_over>, kReplica, 0, 0, 0, 0, 6},
    {"truncate_follower", on_replica<truncate_follower>, kReplica, 0, 0, 0, 0, 2},
    {"overlap_replicas", on_replica<overlap_replicas>, kLeader, kNoDiskFaults, 0, 0, 0, 9},
    {"lose_copy", on_replica<lose_manifest_copy>, kReplica, kNoFaults, 0, 0, 0, 2},
    {"lose_disk", on_replica<lose_disk>, kReplica, kIntact | kNoDiskFaults, 0, 0, 0, 3},
    {"lose_manifest", on_replica<lose_manifest>, kReplica, kNoFaults, 0, 0, 0, 1},
    {"delete_topic", on_replica<delete_topic>, kReplica, kNoDiskFaults, 0, 0, 0, 0},
    {"old_backup", return_from_backup, kTieredLog, kNoFaults, 0, 0, 0, 3},
    {"replace_node", replace_running_node, kTieredLog, kNoFaults, 0, 0, 0, 1},
    {"toggle_tiering", toggle_tiering, kTieredLog, kNoFaults, 0, 0, 0, 2},
    {"lose_object", lose_object, kTieredLog, kNoFaults, 0, 0, 0, 1},
    {"lose_segment", lose_segment, kTieredLog, kNoFaults, 0, 0, 0, 1},
    {"empty_bucket", start_with_empty_bucket, kTieredLog, kNoFaults, 0, 0, 0, 1},
    {"clone", run_clone, kTieredLog, kNoFaults, 0, 0, 0, 1},
    {"hours", on_node<pass_hours>, kHome, kNoFaults, 0, 0, 0, 0},
    {"progress", on_node<check_progress>, kAnyNode, kNoFaults, 20, 1, 0, 1},
    {"store_backup", on_node<back_up_running_store>, kHome, kIntact, 30, 4, 0, 0},
    {"delete_consumed", delete_consumed_input, kOwnLog, 0, 0, 0, 0, 0},
    {"backup_in_deletion", back_up_in_deletion, kTieredLog, kIntact | kNoFaults, 0, 0, 0, 0},
    {"overtake_send", on_node<overtake_send>, kCoordinator, kIntact | kOutermost, 0, 0, 0, 0},
    {"failed_election", on_replica<fail_return_of_leader>, kReplica, kNoFaults, 0, 0, 0, 0},
    {"conditional_append", append_conditionally, kOwnLog, kFrequent, 50, 8, 0, 0},
    {"atomic_append", on_node<append_to_several>, kCoordinator, kFrequent, 70, 14, 0, 0},
    {"read_records", read_selections, kOwnLog, kIntact | kNoFaults, 40, 4, 0, 0},
});

const StepRow& find_step(std::string_view name) {
  const auto* const row = std::ranges::find(kStepTable, name, &StepRow::name);
  ONCELOG_ASSERT(row != kStepTable.end());
  return *row;
}

/// The first log of a target, and their end.
std::pair<std::size_t, std::size_t> logs_of(const StoreSwarm& swarm, StepTarget target) {
  if (target == kAnyNode || target == kAnyLog) return {0, swarm.logs + 1};
  if (target == kCoordinator) return {0, swarm.transactional_logs};
  if (target == kTieredLog) return {0, swarm.tiered_logs};
  if (target == kUncoordinatedLog) return {swarm.transactional_logs, swarm.logs};
  return {target == kPlainLog ? swarm.first_plain_log() : 0, swarm.logs};
}

std::uint32_t draw_weight(const StoreSwarm& swarm, const StepRow& row, sim::Random& random) {
  const auto [first, end] = logs_of(swarm, row.target);
  if (row.is_for_replicas() ? swarm.replicas == 0 : first == end) return 0;
  if ((row.is(kCorrupts) && !swarm.corrupts) || (row.name == "outage" && !swarm.allows_outages()))
    return 0;
  if (swarm.subset == Subset::kStore)
    return random.percent(row.store_percent) ? row.store_weight : 0;
  if (swarm.subset == Subset::kCorruption) return row.corruption_weight;
  if (swarm.subset == Subset::kTiered) return row.tiered_weight;
  if (row.name == "hours") return swarm.ages ? 40 : 0;
  const bool is_basic =
      row.is(kFrequent) || row.name == "create" || row.name == "upload" || row.name == "corrupt";
  if (!is_basic && !random.percent(row.is(kIntact) ? 35 : 65)) return 0;
  return std::max({row.store_weight, row.corruption_weight, row.tiered_weight});
}

std::optional<std::size_t> draw_log(const Node& node, StepTarget target, sim::Random& random) {
  const StoreSwarm& swarm = node.swarm;
  if ((target == kAnyLog || target == kLocalLog) && random.percent(swarm.corrupts ? 50 : 20)) {
    if (const auto log = node.pick_log(random, swarm.logs + 1, swarm.all_logs())) return log;
  }
  const auto [first, end] = logs_of(swarm, target);
  return node.pick_log(random, first, end);
}

void perform(Node& node, const StepRow& row, sim::Random& random) {
  node.trace("step " + std::string(row.name));
  std::uint64_t fault_percent = node.swarm.fault_percent * (row.is(kFrequent) ? 1 : 3) / 2;
  if (row.name == "move" && node.swarm.corrupts) fault_percent *= 3;  // its reload is a short phase
  const bool has_fault = !row.is(kNoDiskFaults) && random.percent(fault_percent);
  if (has_fault) arm_disk_fault(node, row.name, row.is(kFrequent), random);
  std::optional<std::size_t> log = 0;
  if (row.target >= kAnyLog) {
    log = draw_log(node, row.target, random);
    if (log && node.may_alarm() && !node.session.notes[*log].may_alarm)
      log = draw_log(node, row.target, random);
  }
  if (log) {
    row.run(node, *log, random);
  } else if (node.known.is_home) {
    create_logs(node, random);
  }
  if (has_fault && random.percent(85)) node.machine.clear_faults();
}

/// Checks a running store, and restarts it if the step has stopped it or made it unusable.
void recover_node(Node& node, sim::Random& random) {
  node.machine.reboot();
  const bool is_replica = node.swarm.replicas > 0;
  if (is_replica || node.swarm.corrupts) node.machine.clear_faults();
  if (node.is_running() && node.swarm.corrupts && node.is_disturbed()) {
    for (std::size_t log = 0; log < node.swarm.logs; ++log) {
      if (node.session.logs[log] != nullptr) check_shown_records(node, log, node.handle(log));
    }
    node.session.needs_restart = true;
  }
  if (node.is_running()) check_alarms(node);
  // A replica that has survived a fault continues for some steps.
  if (is_replica && (!node.is_usable() || (node.machine.met_fault() && random.percent(40))))
    node.session.needs_restart = true;
  if (node.is_running() && node.session.needs_restart) stop_store(node, random);
  if (node.session.backend.store == nullptr && node.report.tally.violations == 0) {
    node.session.needs_restart = false;
    if (random.percent(70)) node.machine.clear_faults();
    start_store(node, random, random.percent(60));
  }
  for (std::size_t log = 0; log < node.swarm.tiered_logs; ++log) {
    // A fault has kept it from comparing itself with the bucket when it was opened.
    if (node.can_use(log) && node.handle(log).remote_state().awaits_bucket)
      node.succeeded("Log::sync_remote", node.handle(log).sync_remote());
  }
  check_backups_unchanged(node);
}

}  // namespace

std::vector<std::string_view> step_names() {
  std::vector<std::string_view> names(kStepTable.size());
  std::ranges::transform(kStepTable, names.begin(), &StepRow::name);
  return names;
}

void enable_steps(StoreSwarm& swarm) {
  sim::Random random(swarm.seed ^ 0x7461626C65U);
  for (const StepRow& row : kStepTable) {
    if (const std::uint32_t weight = draw_weight(swarm, row, random); weight > 0)
      swarm.weights[row.name] = weight;
  }
}

void perform_within(Node& node, const Step& step) {
  const StepRow& row = find_step(step.kind);
  if (row.is(kOutermost) || row.is_for_replicas() || node.swarm.skipped.contains(row.name) ||
      (row.is(kIntact) && (node.has_file_faults() || node.may_alarm())))
    return;
  sim::Random random(step.seed);
  perform(node, row, random);
}

void finish_step(World& world, sim::Random& random) {
  world.bucket_faults = nullptr;
  if (world.is_topic_deleted) return;
  for (Node& node : world.nodes) {
    if (node.machine.has_crashed()) crash(node, random);  // until then, the bucket is unreachable
  }
  for (Node& node : world.nodes) {
    recover_node(node, random);
    node.machine.clock().advance_ms(world.now_ms() - node.machine.clock().wall_ms());
  }
  if (random.percent(20)) world.bucket->deliver_late_writes();
  if (world.swarm.replicas > 0 && !world.is_crash_state) ensure_leader(world, random);
  if (world.report.tally.violations > 0) return;
  check_bucket(world);
  world.met_bucket_fault = false;
  for (Node& node : world.nodes)
    check_offsets(world, node);
}

void perform_and_recover(World& world, const Step& step) {
  const StepRow& row = find_step(step.kind);
  if (world.swarm.skipped.contains(row.name) ||
      (world.is_crash_state && (row.is_for_replicas() || row.is(kNoDiskFaults))))
    return;
  sim::Random random(step.seed);
  const bool is_anywhere = row.is_for_replicas() || row.target == kAnyNode || row.target == kAnyLog;
  Node& node = row.target == kLeader && random.percent(80)
                   ? *world.leader
                   : world.nodes[is_anywhere ? random.below(world.nodes.size()) : 0];
  if (row.is(kIntact) && (node.has_file_faults() || node.may_alarm())) {
    if (random.percent(60)) return;
    end_corruption(node, random);
    finish_step(world, random);
  }
  if (!node.is_running()) return;
  world.step_operations = 0;
  if (world.swarm.has_bucket() && !row.is(kNoFaults) &&
      random.percent(row.name == "read_replica" ? 80 : 30))
    arm_bucket_faults(world, random);
  if (row.is(kNoDiskFaults)) node.machine.clear_faults();
  // These subsets take few crash states, and crash in the run itself instead.
  if (world.swarm.subset != Subset::kStore && !row.is(kOutermost) &&
      random.percent(row.is(kFrequent) ? 4 : 12)) {
    if (random.percent(75) || row.is(kIntact)) {  // the operator's own commands need space
      node.machine.crash_after(random.below(12U << random.below(5)));
    } else {
      node.machine.fill_disk(one_of<std::int64_t>(random, {0, 4 << 10, 32 << 10}));
    }
    perform(node, row, random);
    node.machine.clear_faults();
  } else {
    perform(node, row, random);
  }
  finish_step(world, random);
  if (!world.is_crash_state && !world.is_topic_deleted) check_reads(world, node, random);
}

}  // namespace oncelog::torture::store_level
