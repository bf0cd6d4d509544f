// Draws the faults of the disk and of the bucket for one step.
#include <cerrno>

#include "tools/torture/store/steps.h"

namespace oncelog::torture::store_level {
namespace {

/// A fault that is likely to hit a step of this kind where it commits or cleans up.
FaultRule aim_fault(std::string_view kind, sim::Random& random) {
  using Point = FaultPoint;
  const auto up_to = [&](std::uint64_t n) {
    return 1 + static_cast<std::int64_t>(random.below(n));
  };
  if (random.percent(30)) return {.on = Point::kChange, .nth = up_to(1U << up_to(7))};
  if (kind == "append" || kind == "replicate")
    return {.on = one_of(random, {Point::kFsync, Point::kFsync, Point::kWrite}), .file = "*.log"};
  if (kind == "delete_records")
    return {.on = one_of(random, {Point::kRename, Point::kUnlink}), .file = "*.log.deleted"};
  if (kind == "move" && random.percent(40))
    return {.on = Point::kRename, .file = "t-*", .nth = up_to(3)};
  const Point point = one_of(random, {Point::kRename, Point::kFsyncDir, Point::kFsyncDir,
                                      Point::kFsync, Point::kCreate, Point::kUnlink});
  return {.on = point, .nth = up_to(kind == "delete" ? 2 : 1U << up_to(4))};
}

void inject_fault(Machine& machine, std::string_view kind, sim::Random& random) {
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

}  // namespace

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

void arm_disk_fault(Node& node, std::string_view kind, bool is_frequent, sim::Random& random) {
  Machine& machine = node.machine;
  if (node.swarm.commit == CommitStrategy::kSharedJournal && is_frequent && random.percent(50))
    return fail_journal(machine, random);
  const std::uint64_t choice = random.below(100);
  if (choice < 15) {
    machine.inject_any(random);
  } else if (choice < (kind == "move" ? 45 : 25)) {
    const FaultPoint point = one_of(
        random, {FaultPoint::kFsync, FaultPoint::kFsync, FaultPoint::kWrite, FaultPoint::kRead});

    machine.inject({.on = point, .file = "/data*/*-?/*.log", .nth = draw_offset(1, 2, random)},
                   point == FaultPoint::kRead ? FaultKind::kReadError : FaultKind::kWriteError);
  } else if (choice < 30 && node.swarm.has_bucket()) {
    machine.inject({.on = FaultPoint::kOpen,
                    .nth = draw_offset(1, 6, random),
                    .times = draw_offset(1, 20, random),
                    .sys_errno = EMFILE},
                   FaultKind::kNoDescriptors);
  } else {
    inject_fault(machine, kind, random);
  }
}

}  // namespace oncelog::torture::store_level
