// Rules for FaultPlan.
#include "tools/torture/load/fault_rules.h"

#include <array>
#include <cerrno>
#include <utility>

namespace oncelog::torture {
namespace {

FaultRule rule_on(FaultPoint point, int sys_errno, std::int64_t nth, std::int64_t times) {
  FaultRule rule;
  rule.on = point;
  rule.sys_errno = sys_errno;
  rule.nth = nth;
  rule.times = times;
  return rule;
}

template <std::size_t N>
FaultPoint one_of(sim::Random& random, const std::array<FaultPoint, N>& points) {
  return points[random.below(N)];
}

constexpr std::array kWriting{FaultPoint::kWrite,  FaultPoint::kWrite,    FaultPoint::kCreate,
                              FaultPoint::kRename, FaultPoint::kTruncate, FaultPoint::kUnlink};
constexpr std::array kSyncing{FaultPoint::kFsync, FaultPoint::kFsync, FaultPoint::kFsyncDir};

}  // namespace

AddedFault add_fault(FaultPlan& plan, sim::Random& random, std::uint64_t operations) {
  constexpr std::array kKinds{FaultKind::kWriteError, FaultKind::kReadError, FaultKind::kSyncError,
                              FaultKind::kShortWrite, FaultKind::kDiskFull,  FaultKind::kReadOnly,
                              FaultKind::kRetried,    FaultKind::kCancelled};
  const FaultKind kind = kKinds[random.below(kKinds.size())];
  const auto nth = static_cast<std::int64_t>(1 + random.below(operations / 4 + 1));
  const std::int64_t times = random.percent(25) ? -1 : 1;
  bool is_enospc = false;
  const auto add = [&](FaultRule rule) {
    is_enospc = rule.sys_errno == ENOSPC;
    static_cast<void>(plan.add(std::move(rule)));
  };
  switch (kind) {
    case FaultKind::kReadError:
      add(rule_on(FaultPoint::kRead, EIO, nth, times));
      break;
    case FaultKind::kSyncError:
      add(rule_on(one_of(random, kSyncing), nth % 3 == 0 ? ENOSPC : EIO, nth, times));
      break;
    case FaultKind::kShortWrite: {
      FaultRule rule = rule_on(FaultPoint::kWrite, EIO, nth, 3);
      rule.short_bytes = static_cast<std::int64_t>(1 + random.below(200));
      add(std::move(rule));
      break;
    }
    case FaultKind::kDiskFull: {
      const auto count = static_cast<std::int64_t>(1 + random.below(8));
      add(rule_on(one_of(random, std::array{FaultPoint::kWrite, FaultPoint::kCreate}), ENOSPC, nth,
                  count));
      break;
    }
    case FaultKind::kReadOnly:
      for (const FaultPoint point : {FaultPoint::kWrite, FaultPoint::kCreate, FaultPoint::kRename,
                                     FaultPoint::kTruncate, FaultPoint::kUnlink})
        add(rule_on(point, EROFS, nth, -1));
      break;
    case FaultKind::kRetried: {
      const int sys_errno = random.percent(50) ? EINTR : EAGAIN;
      add(rule_on(random.percent(50) ? FaultPoint::kWrite : FaultPoint::kFsync, sys_errno, nth, 3));
      break;
    }
    case FaultKind::kCancelled:
      add(rule_on(random.percent(50) ? FaultPoint::kWrite : FaultPoint::kFsync, ECANCELED, nth, 1));
      break;
    case FaultKind::kWriteError:
    case FaultKind::kSlowSync:
    case FaultKind::kClockStep:
    case FaultKind::kBitFlip:
    case FaultKind::kMisdirected:
    case FaultKind::kStaleBlock:
    case FaultKind::kDerivedLost:
    case FaultKind::kNoDescriptors:
    case FaultKind::kDirectoryFailed:
    case FaultKind::kStoreDropped:
      add(rule_on(one_of(random, kWriting), EIO, nth, times));
      return {FaultKind::kWriteError, is_enospc};
  }
  return {kind, is_enospc};
}

}  // namespace oncelog::torture
