// The claims that are held on one log, and their waiters.
#include "txn/engine/segment/segment_claims.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "storage/base/assert.h"
#include "storage/base/thread_annotations.h"

namespace oncelog {

struct SegmentClaimTable {
  struct Held {
    std::uint64_t id = 0;
    SegmentUse use = SegmentUse::kIndexWrite;
    SegmentRange range;
  };
  struct Waiter {
    SegmentUse wanted = SegmentUse::kIndexWrite;
    std::function<void()> then;
  };

  std::optional<SegmentUse> blocker(SegmentUse wanted, SegmentRange range) const
      ONCELOG_REQUIRES(mutex) {
    for (const Held& claim : held) {
      const UseConflict conflict = conflict_of(wanted, claim.use);
      const bool overlaps = std::max(range.first_base, claim.range.first_base) <=
                            std::min(range.last_base, claim.range.last_base);
      if (conflict == UseConflict::kLog || (conflict == UseConflict::kSegment && overlaps))
        return claim.use;
    }
    return std::nullopt;
  }

  /// Removes the matching claims, and runs the waiters that no longer have a blocker.
  void remove_if(const std::function<bool(const Held&)>& matches) ONCELOG_EXCLUDES(mutex) {
    std::vector<Waiter> ready;
    {
      const MutexLock lock(mutex);
      std::erase_if(held, matches);
      for (Waiter& waiter : std::exchange(waiters, {}))
        (blocker(waiter.wanted, {}) ? waiters : ready).push_back(std::move(waiter));
    }
    for (const Waiter& waiter : ready)
      waiter.then();
  }

  Mutex mutex;  // the caller of `Log::compact` releases its claim on its own thread
  std::uint64_t last_id ONCELOG_GUARDED_BY(mutex) = 0;
  std::vector<Held> held ONCELOG_GUARDED_BY(mutex);
  std::vector<Waiter> waiters ONCELOG_GUARDED_BY(mutex);
};

SegmentClaim::SegmentClaim(std::shared_ptr<SegmentClaimTable> table, std::uint64_t id)
    : table_(std::move(table)), id_(id) {}

SegmentClaim& SegmentClaim::operator=(SegmentClaim&& other) noexcept {
  SegmentClaim previous(std::move(other));
  std::swap(table_, previous.table_);
  std::swap(id_, previous.id_);
  return *this;
}

bool SegmentClaim::is_revoked() const {
  if (!is_acquired()) return false;
  SegmentClaimTable& table = *table_;
  const MutexLock lock(table.mutex);
  return std::ranges::find(table.held, id_, &SegmentClaimTable::Held::id) == table.held.end();
}

void SegmentClaim::release() {
  if (const std::shared_ptr<SegmentClaimTable> table = std::exchange(table_, nullptr))
    table->remove_if([id = id_](const SegmentClaimTable::Held& claim) { return claim.id == id; });
}

SegmentClaims::SegmentClaims() : table_(std::make_shared<SegmentClaimTable>()) {}

std::optional<SegmentUse> SegmentClaims::blocker(SegmentUse wanted, SegmentRange range) const {
  SegmentClaimTable& table = *table_;
  const MutexLock lock(table.mutex);
  return table.blocker(wanted, range);
}

Offset SegmentClaims::available_end(SegmentUse wanted, Offset first_base) const {
  SegmentClaimTable& table = *table_;
  const MutexLock lock(table.mutex);
  Offset end = std::numeric_limits<Offset>::max();
  for (const SegmentClaimTable::Held& claim : table.held) {
    const Offset first = std::max(first_base, claim.range.first_base);
    if (conflict_of(wanted, claim.use) == UseConflict::kSegment && first <= claim.range.last_base)
      end = std::min(end, first);
  }
  return end;
}

SegmentClaim SegmentClaims::acquire(SegmentUse use, SegmentRange range) {
  SegmentClaimTable& table = *table_;
  const MutexLock lock(table.mutex);
  ONCELOG_ASSERT(!table.blocker(use, range));
  table.held.push_back({++table.last_id, use, range});
  return {table_, table.last_id};
}

void SegmentClaims::when_unblocked(SegmentUse wanted, std::function<void()> then) {
  SegmentClaimTable& table = *table_;
  const MutexLock lock(table.mutex);
  ONCELOG_ASSERT(table.blocker(wanted, {}).has_value());
  table.waiters.push_back({wanted, std::move(then)});
}

void SegmentClaims::revoke(SegmentUse use) {
  table_->remove_if([use](const SegmentClaimTable::Held& claim) { return claim.use == use; });
}

}  // namespace oncelog
