// The sidecar of an open log.
#include "txn/log/checkpoint/sidecar_builder.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

SidecarBuilder::SidecarBuilder(const LogContext& log, const DerivedFileWriter& derived_files)
    : env_(log.env),
      metadata_(log.metadata),
      segments_(log.segments),
      derived_files_(derived_files) {}

Sidecar SidecarBuilder::build() const {
  ONCELOG_ASSERT(!segments_.all().empty());
  Sidecar sidecar;
  sidecar.log_start = segments_.local_start().offset;
  for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
    sidecar.sealed.push_back(segment->summary());
  }
  sidecar.active.segment = sidecar.sealed.back();
  sidecar.sealed.pop_back();
  const SidecarSegment& active = sidecar.active.segment;
  sidecar.active.offset =
      active.last_offset == kNoOffset ? active.base_offset : active.last_offset + 1;
  sidecar.active.unsynced_bytes_max = unsynced_bytes_max_;
  sidecar.active.recovery_point = env_.data_dir->saved_recovery_point(metadata_.name())
                                      .value_or(derived_files_.recovery_point());
  sidecar.snapshots = derived_files_.snapshots();
  sidecar.epochs = metadata_.epochs();
  sidecar.epochs.truncate_from_end(sidecar.active.offset);
  list_replaced(sidecar);
  return sidecar;
}

void SidecarBuilder::on_save_started(Offset end) {
  is_stale_ = false;
  started_bytes_ += std::exchange(bytes_since_save_, 0);
  end_offset_ = end;
}

void SidecarBuilder::begin_swap(std::vector<SidecarSegment> replaced,
                                const SidecarSegment& cleaned) {
  ONCELOG_ASSERT(!replaced.empty());
  swaps_.push_back({std::move(replaced), cleaned});
}

void SidecarBuilder::on_swap_visible() {
  ONCELOG_ASSERT(!swaps_.empty());
  swaps_.front().cleaned.reset();
}

void SidecarBuilder::end_first_swap() {
  ONCELOG_ASSERT(!swaps_.empty());
  swaps_.pop_front();
}

void SidecarBuilder::list_replaced(Sidecar& sidecar) const {
  if (swaps_.empty()) return;
  const std::vector<SidecarSegment> live = std::exchange(sidecar.sealed, {});
  auto next = live.begin();
  for (const Swap& swap : swaps_) {
    sidecar.replaced.insert(sidecar.replaced.end(), swap.replaced.begin(), swap.replaced.end());
    if (!swap.cleaned) continue;
    const Offset base = swap.replaced.front().base_offset;
    const auto group =
        std::ranges::lower_bound(next, live.end(), base, {}, &SidecarSegment::base_offset);
    if (group == live.end() || group->base_offset != base) continue;  // deleted by retention
    sidecar.sealed.insert(sidecar.sealed.end(), next, group);
    sidecar.sealed.push_back(*swap.cleaned);
    next = group + std::ssize(swap.replaced);
  }
  sidecar.sealed.insert(sidecar.sealed.end(), next, live.end());
}

}  // namespace oncelog
