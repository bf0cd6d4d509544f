// The sidecar of an open log.
#include "txn/checkpoint/sidecar_builder.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace oncelog {

SidecarBuilder::SidecarBuilder(const LogContext& log, const LogCheckpoints& checkpoints)
    : env_(log.env), metadata_(log.metadata), segments_(log.segments), checkpoints_(checkpoints) {}

Sidecar SidecarBuilder::build() const {
  Sidecar sidecar;
  sidecar.log_start = segments_.log_start();
  for (const std::shared_ptr<LogSegment>& segment : segments_.all()) {
    sidecar.sealed.push_back(segment->facts());
  }
  sidecar.active.segment = sidecar.sealed.back();
  sidecar.sealed.pop_back();
  const SidecarSegment& active = sidecar.active.segment;
  sidecar.active.offset =
      active.last_offset == kNoOffset ? active.base_offset : active.last_offset + 1;
  sidecar.active.unsynced_bytes_max = unsynced_bytes_max_;
  sidecar.active.recovery_point =
      env_.root->saved_recovery_point(metadata_.name()).value_or(checkpoints_.recovery_point());
  sidecar.snapshots = checkpoints_.snapshots();
  list_replaced(sidecar);
  return sidecar;
}

void SidecarBuilder::on_save_started(Offset end) {
  is_stale_ = false;
  bytes_since_save_ = 0;
  end_offset_ = end;
}

void SidecarBuilder::begin_swap(std::vector<SidecarSegment> replaced,
                                const SidecarSegment& cleaned) {
  replaced_ = std::move(replaced);
  cleaned_ = cleaned;
}

void SidecarBuilder::end_swap() {
  replaced_.clear();
  cleaned_.reset();
}

void SidecarBuilder::list_replaced(Sidecar& sidecar) const {
  sidecar.replaced = replaced_;
  if (!cleaned_) return;
  const auto first = std::find_if(sidecar.sealed.begin(), sidecar.sealed.end(),
                                  [&](const SidecarSegment& segment) {
                                    return segment.base_offset == replaced_.front().base_offset;
                                  });
  if (first == sidecar.sealed.end()) return;
  *first = *cleaned_;
  sidecar.sealed.erase(first + 1, first + static_cast<std::ptrdiff_t>(replaced_.size()));
}

}  // namespace oncelog
