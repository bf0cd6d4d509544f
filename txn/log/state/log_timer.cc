// Keeps the earliest deadline of a log.
#include "txn/log/state/log_timer.h"

namespace oncelog {

void LogTimer::set(std::int64_t at_ns) {
  if (env_.deadlines == nullptr || at_ns >= due_ns_) return;
  due_ns_ = at_ns;
  env_.deadlines->add(at_ns, [this, weak = owner_, at_ns] {
    const std::shared_ptr<void> alive = weak.lock();
    if (!alive) return;
    env_.route->dispatch([this, alive, at_ns] {  // the log may have moved
      if (due_ns_ != at_ns) return;              // superseded by an earlier deadline
      due_ns_ = kNoDeadline;
      set(work_());
    });
  });
}

}  // namespace oncelog
