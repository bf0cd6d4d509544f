// Steps that stress the disk: bursts, a lack of space, lasting faults and a second file system.
#include <cerrno>
#include <string>

#include "storage/base/assert.h"
#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

bool can_continue(const Node& node) {
  return node.is_running() && !node.session.needs_restart;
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

void append_burst(Node& node, sim::Random& random) {
  for (std::size_t turn = 9 + random.below(16); turn > 0 && can_continue(node); --turn) {
    const std::size_t log = turn % node.swarm.logs;
    if (node.session.logs[log] != nullptr) append_to(node, log, random);
  }
}

void append_steadily(Node& node, sim::Random& random) {
  const std::uint64_t count_min = node.swarm.has_bulk && node.swarm.speed ? 70 : 15;
  for (std::uint64_t left = count_min + random.below(25); left > 0 && can_continue(node); --left) {
    const std::optional<std::size_t> log = node.pick_log(random, 0, node.swarm.logs);
    if (!log || !node.can_append(*log)) return;
    const auto bytes = static_cast<std::size_t>(
        std::min<std::int64_t>(node.handle(*log).options().segment_bytes / 8, 6000));
    start_append(node, *log, node.submit(*log, random, bytes), true);
    if (random.percent(80)) node.drain();
  }
}

void drop_truncation(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (!can_continue(node)) return;
  node.machine.inject({.on = FaultPoint::kFsync, .file = "*.log", .nth = draw_offset(1, 2, random)},
                      FaultKind::kSyncError);
  truncate_log(node, log, random);
  node.drain();
  if (!node.is_running()) return;
  crash(node, random);
  node.machine.clear_faults();
}

void fill_disk(Node& node, sim::Random& random) {
  const auto free_bytes = one_of<std::int64_t>(random, {0, 8 << 10, 64 << 10, 512 << 10});
  node.trace("  " + std::to_string(free_bytes) + " bytes are free");
  node.machine.fill_disk(free_bytes);
  for (std::uint64_t left = 2 + random.below(5); left > 0 && can_continue(node); --left) {
    const std::string_view kind = one_of(random, {"append", "append", "burst", "maintain",
                                                  "truncate", "transaction", "delete", "restart"});
    if (node.swarm.has(kind)) perform_within(node, {kind, random.next()});
  }
  node.machine.clear_faults();
}

void fail_through_close(Node& node, std::size_t log, sim::Random& random) {
  node.drain();
  if (!can_continue(node)) return;
  inject_lasting_fault(node.machine, random);
  const auto truncate = log >= node.swarm.transactional_logs ? truncate_log : append_to;
  one_of(random, {truncate, truncate, truncate, append_to, delete_records, compact_log, roll_log,
                  set_log_options})(node, log, random);
  node.drain();
  if (!node.is_running()) return;
  if (random.percent(20)) {
    close_store(node);
    return node.machine.clear_faults();
  }
  // A failed failover leaves the truncation of every log undecided.
  std::vector<std::size_t> affected{log};
  for (std::size_t other = node.swarm.transactional_logs; other < node.swarm.logs; ++other) {
    if (node.session.needs_restart && other != log && node.session.logs[other] != nullptr)
      affected.push_back(other);
  }
  for (const std::size_t one : affected) {
    if (node.is_running()) close_log(node, one);
  }
  node.machine.clear_faults();
  for (const std::size_t one : affected) {
    if (node.is_running()) open_or_create(node, one);
    if (node.session.logs[one] == nullptr || !node.is_running()) return;
  }
  node.session.needs_restart = false;  // reopening has settled what the failed call left
  one_of(random, {append_to, append_to, delete_records})(node, log, random);
}

void link_partition(Node& node, std::size_t log, sim::Random& random) {
  const std::string directory = node.session.logs[log]->directory();
  if (close_store(node)) {
    node.trace("  " + directory + " is on another file system");
    const Status split = node.machine.disk().split_file_system(directory);
    ONCELOG_ASSERT(split.ok());
  }
  start_store(node, random);
}

}  // namespace oncelog::torture::store_level
