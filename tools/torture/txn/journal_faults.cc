// The fault rules, and the errors that they can cause.
#include "tools/torture/txn/journal_faults.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <utility>
#include <vector>

#include "storage/base/assert.h"

namespace oncelog::torture {
namespace {

FaultRule draw_failure(const char* file, std::uint64_t nth_max, sim::Random& random) {
  FaultRule rule;
  rule.on = random.percent(60) ? FaultPoint::kFsync : FaultPoint::kWrite;
  rule.file = file;
  rule.nth = static_cast<std::int64_t>(1 + random.below(nth_max));
  return rule;
}

}  // namespace

std::shared_ptr<Io> JournalFaults::wrap(std::shared_ptr<Io> io) const {
  return std::make_shared<FaultIo>(std::move(io), plan_);
}

void JournalFaults::arm(sim::Random& random) {
  if (std::exchange(is_armed_, true)) return;
  const Status journal = plan_->add(draw_failure("oncelog.journal*", 2, random));
  ONCELOG_ASSERT(journal.ok());
  if (random.percent(50)) return;
  FaultRule rule = draw_failure("*.log", 5, random);
  rule.sys_errno = random.percent(60) ? EIO : ENOSPC;
  rule.times = random.percent(70) ? 1 : 20;
  const Status segment = plan_->add(rule);
  ONCELOG_ASSERT(segment.ok());
}

bool JournalFaults::explains(const Error& error) const {
  constexpr std::array kOfFailedLog{ErrorCode::kIo,
                                    ErrorCode::kDiskFull,
                                    ErrorCode::kNotCoordinator,
                                    ErrorCode::kCoordinatorLoading,
                                    ErrorCode::kCoordinatorNotAvailable,
                                    ErrorCode::kConcurrentTransactions};
  return segment_failed() && std::ranges::find(kOfFailedLog, error.code) != kOfFailedLog.end();
}

bool JournalFaults::has_hit(std::size_t rule) const {
  const std::vector<std::int64_t> hits = plan_->hits_by_rule();
  return rule < hits.size() && hits[rule] > 0;
}

}  // namespace oncelog::torture
