// Selects a step's log and fault, and runs it.
#include <cerrno>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// A fault that is likely to hit a step of this kind where it commits or cleans up.
FaultRule aim_fault(StepKind kind, sim::Random& random) {
  using Point = FaultPoint;
  const auto up_to = [&](std::uint64_t n) {
    return 1 + static_cast<std::int64_t>(random.below(n));
  };
  if (random.percent(30)) return {.on = Point::kChange, .nth = up_to(1U << up_to(7))};
  if (kind == StepKind::kAppend || kind == StepKind::kReplicate)
    return {.on = one_of(random, {Point::kFsync, Point::kFsync, Point::kWrite}), .file = "*.log"};
  if (kind == StepKind::kDeleteRecords)
    return {.on = one_of(random, {Point::kRename, Point::kUnlink}), .file = "*.log.deleted"};
  if (kind == StepKind::kMove && random.percent(40))
    return {.on = Point::kRename, .file = "t-*", .nth = up_to(3)};
  const Point point = one_of(random, {Point::kRename, Point::kFsyncDir, Point::kFsyncDir,
                                      Point::kFsync, Point::kCreate, Point::kUnlink});
  return {.on = point, .nth = up_to(kind == StepKind::kDelete ? 2 : 1U << up_to(4))};
}

void inject_fault(Machine& machine, StepKind kind, sim::Random& random) {
  if (random.percent(15)) return machine.inject_any(random);
  FaultRule rule = aim_fault(kind, random);
  rule.times = one_of<std::int64_t>(random, {1, 1, 1, 2, 20});
  const bool opens = rule.on == FaultPoint::kCreate || rule.on == FaultPoint::kFsyncDir;
  const bool syncs = rule.on == FaultPoint::kFsync || rule.on == FaultPoint::kFsyncDir;
  rule.sys_errno = one_of(random, {EIO, ENOSPC, opens ? EMFILE : EIO});
  FaultKind counted = syncs ? FaultKind::kSyncError : FaultKind::kWriteError;
  if (rule.sys_errno == ENOSPC && !syncs) counted = FaultKind::kDiskFull;
  if (rule.sys_errno == EMFILE) counted = FaultKind::kNoDescriptors;
  machine.inject(rule, counted);
}

/// Fails a frame, and sometimes also one of the segments that take over from it.
void fail_journal(Machine& machine, sim::Random& random) {
  const bool syncs = random.percent(70);
  const auto nth = static_cast<std::int64_t>(1 + random.below(3));
  machine.inject({.on = syncs ? FaultPoint::kFsync : FaultPoint::kWrite,
                  .file = "oncelog.journal*",
                  .nth = nth},
                 syncs ? FaultKind::kSyncError : FaultKind::kWriteError);
  if (random.percent(50)) return;
  FaultRule segment{.on = one_of(random, {FaultPoint::kFsync, FaultPoint::kWrite}),
                    .file = "*.log"};
  segment.nth = static_cast<std::int64_t>(1 + random.below(5));
  segment.sys_errno = one_of(random, {EIO, ENOSPC});
  segment.times = one_of<std::int64_t>(random, {1, 1, 20});
  machine.inject(segment, FaultKind::kWriteError);
}

void crash_in_step(StoreWorld& world, sim::Random& random) {
  world.machine.crash_after(random.below(4U << random.below(7)));
  // With bulk data, most crashes are aimed at the order of direct groups and decisions.
  const bool hits_commit = world.swarm.has_bulk && random.percent(75);
  if (hits_commit) world.machine.crash_after(random.below(16));
  for (int i = 0; i < (hits_commit ? 8 : 3) && world.is_running() && !world.session.needs_restart;
       ++i) {
    Step step = draw_step(world.swarm, random);
    if (hits_commit) step.kind = StepKind::kTransaction;
    if (step.kind != StepKind::kCrash) perform(world, step);
  }
  crash(world, random);
  if (random.percent(15) && !world.has_outage()) begin_or_end_outage(world, random);
}

using LogStep = void (*)(StoreWorld&, std::size_t, sim::Random&);

void dispatch(StoreWorld& world, StepKind kind, sim::Random& random) {
  const auto on_log = [&](LogStep step, std::size_t first = 0) {
    const std::optional<std::size_t> log = world.pick_log(random, first);
    return log ? step(world, *log, random) : create_logs(world, random);
  };
  switch (kind) {
    case StepKind::kAppend:
      return on_log(append_to);
    case StepKind::kReplicate:
      return on_log(replicate_to, world.swarm.transactional_logs);
    case StepKind::kRoll:
      return on_log(roll_log);
    case StepKind::kTruncate:
      return on_log(truncate_log, world.swarm.transactional_logs);
    case StepKind::kDeleteRecords:
      return on_log(delete_records);
    case StepKind::kCompact:
      return on_log(compact_log);
    case StepKind::kSetOptions:
      return on_log(set_log_options);
    case StepKind::kMaintain:
      return on_log(maintain_log);
    case StepKind::kReopenLog:
      return on_log(reopen_log);
    case StepKind::kCreate:
      return create_logs(world, random);
    case StepKind::kDelete:
      return delete_logs(world, random.below(world.swarm.logs), random);
    case StepKind::kMove:
      return on_log(move_log);
    case StepKind::kBackup:
      return on_log(back_up);
    case StepKind::kTransaction:
      return run_transaction(world, random);
    case StepKind::kEndTransactions:
      return end_transactions(world, random);
    case StepKind::kGroupOffsets:
      return change_group(world, random);
    case StepKind::kRead:
      return read_concurrently(world, random);
    case StepKind::kRestart:
      stop_store(world, random);
      return start_store(world, random, random.percent(60));
    case StepKind::kCrash:
      return crash_in_step(world, random);
    case StepKind::kRestore:
      return restore_backup(world, random);
    case StepKind::kOffline:
      return work_offline(world, random);
    case StepKind::kChangeDirectories:
      return change_directories(world, random);
    case StepKind::kBurst:
      return append_burst(world, random);
    case StepKind::kFillDisk:
      return fill_disk(world, random);
    case StepKind::kLastingFault:
      return on_log(fail_through_close);
    case StepKind::kLinkPartition:
      return on_log(link_partition);
    case StepKind::kOutage:
      return begin_or_end_outage(world, random);
  }
}

}  // namespace

void perform(StoreWorld& world, const Step& step) {
  sim::Random random(step.seed);
  world.trace("step " + std::string(to_string(step.kind)));
  // Most faults are aimed at the steps that change names.
  const bool is_frequent = step.kind == StepKind::kAppend || step.kind == StepKind::kTransaction;
  const bool has_fault = random.percent(world.swarm.fault_percent * (is_frequent ? 1 : 3) / 2);
  const bool uses_journal = world.swarm.commit == CommitStrategy::kSharedJournal;
  if (has_fault && uses_journal && is_frequent && random.percent(50)) {
    fail_journal(world.machine, random);
  } else if (has_fault) {
    inject_fault(world.machine, step.kind, random);
  }
  dispatch(world, step.kind, random);
  if (has_fault && random.percent(85)) world.machine.clear_faults();
}

void perform_and_recover(StoreWorld& world, const Step& step) {
  perform(world, step);
  sim::Random random(~step.seed);
  if (world.is_running() && world.session.needs_restart) stop_store(world, random);
  if (world.session.backend.store == nullptr && world.report.tally.violations == 0) {
    if (random.percent(70)) world.machine.clear_faults();
    start_store(world, random, random.percent(60));
  }
  check_backups_unchanged(world);
}

}  // namespace oncelog::torture::store_level
