// Keeps the earliest deadline of a log.
#include "txn/state/log_timer.h"

namespace oncelog {

void LogTimer::set(std::int64_t at_ns) {
  if (deadlines_ == nullptr || at_ns >= due_ns_) return;
  due_ns_ = at_ns;
  deadlines_->add(at_ns, [this, weak = owner_, at_ns] {
    const std::shared_ptr<void> alive = weak.lock();
    if (!alive || due_ns_ != at_ns) return;  // superseded by an earlier deadline
    due_ns_ = kNoDeadline;
    set(work_());
  });
}

}  // namespace oncelog
