// Steps that stress the disk: bursts, a lack of space, lasting faults and a second file system.
#include <cerrno>
#include <string>

#include "storage/base/assert.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

bool can_continue(const StoreWorld& world) {
  return world.is_running() && !world.session.needs_restart;
}

void inject_lasting_fault(Machine& machine, sim::Random& random) {
  FaultRule rule;
  rule.on = one_of(
      random, {FaultPoint::kWrite, FaultPoint::kWrite, FaultPoint::kFsync, FaultPoint::kChange});
  rule.file = one_of(random, {"*checkpoint*", "*recovery-point*", "*log-start*", "*sidecar*",
                              "*.log", "*index*", "*.snapshot*", "*oncelog.journal*"});
  rule.times = -1;
  rule.sys_errno = one_of(random, {EIO, ENOSPC});
  const FaultKind of_write = rule.sys_errno == EIO ? FaultKind::kWriteError : FaultKind::kDiskFull;
  machine.inject(rule, rule.on == FaultPoint::kFsync ? FaultKind::kSyncError : of_write);
}

}  // namespace

void append_burst(StoreWorld& world, sim::Random& random) {
  for (std::size_t turn = 9 + random.below(16); turn > 0 && can_continue(world); --turn) {
    const std::size_t log = turn % world.swarm.logs;
    if (world.session.logs[log] != nullptr) append_to(world, log, random);
  }
}

void fill_disk(StoreWorld& world, sim::Random& random) {
  using Kind = StepKind;
  const auto free_bytes = one_of<std::int64_t>(random, {0, 8 << 10, 64 << 10, 512 << 10});
  world.trace("  " + std::to_string(free_bytes) + " bytes are free");
  world.machine.fill_disk(free_bytes);
  for (std::uint64_t left = 2 + random.below(5); left > 0 && can_continue(world); --left) {
    const Kind kind =
        one_of(random, {Kind::kAppend, Kind::kAppend, Kind::kBurst, Kind::kMaintain,
                        Kind::kTruncate, Kind::kTransaction, Kind::kDelete, Kind::kRestart});
    if (world.swarm.weights[static_cast<std::size_t>(kind)] > 0)
      perform(world, {kind, random.next()});
  }
  world.machine.clear_faults();
}

void fail_through_close(StoreWorld& world, std::size_t log, sim::Random& random) {
  world.drain();
  if (!can_continue(world)) return;
  inject_lasting_fault(world.machine, random);
  const auto truncate = log >= world.swarm.transactional_logs ? truncate_log : append_to;
  one_of(random, {truncate, truncate, truncate, append_to, delete_records, compact_log, roll_log,
                  set_log_options})(world, log, random);
  world.drain();
  if (!world.is_running()) return;
  if (random.percent(20)) {
    close_store(world);
    return world.machine.clear_faults();
  }
  // A failed failover leaves the truncation of every log undecided.
  std::vector<std::size_t> affected{log};
  for (std::size_t other = world.swarm.transactional_logs; other < world.swarm.logs; ++other) {
    if (world.session.needs_restart && other != log && world.session.logs[other] != nullptr)
      affected.push_back(other);
  }
  for (const std::size_t one : affected) {
    if (world.is_running()) close_log(world, one);
  }
  world.machine.clear_faults();
  for (const std::size_t one : affected) {
    if (world.is_running()) open_or_create(world, one);
    if (world.session.logs[one] == nullptr || !world.is_running()) return;
  }
  world.session.needs_restart = false;  // reopening has settled what the failed call left
  one_of(random, {append_to, append_to, delete_records})(world, log, random);
}

void link_partition(StoreWorld& world, std::size_t log, sim::Random& random) {
  const std::string directory = world.session.logs[log]->directory();
  if (close_store(world)) {
    world.trace("  " + directory + " is on another file system");
    const Status split = world.machine.disk().split_file_system(directory);
    ONCELOG_ASSERT(split.ok());
  }
  start_store(world, random);
}

}  // namespace oncelog::torture::store_level
