// Counts operations in flight.
#include "txn/coordinator/pending_work.h"

#include "storage/base/assert.h"

namespace oncelog {

Then PendingWork::track(Then then) {
  ++count_;
  return [this, tracked = std::make_shared<Tracked>(Tracked{keep_alive(), std::move(then), {}})](
             const Status& status) {
    tracked->status = status;
    control_.dispatch([this, tracked] {
      control_.at_round_end(tracked, [this, ended = tracked.get()] { finish(*ended); });
    });
  };
}

void PendingWork::finish(Tracked& tracked) {
  ONCELOG_ASSERT(tracked.then != nullptr && count_ > 0);
  std::exchange(tracked.then, nullptr)(tracked.status);
  if (--count_ > 0) return;
  for (const std::function<void()>& idle : std::exchange(idle_, {}))
    idle();
}

void PendingWork::when_idle(std::function<void()> idle) {
  if (count_ == 0) return idle();
  idle_.push_back(std::move(idle));
}

void Pass::end(const Status& status, std::size_t count) {
  ONCELOG_ASSERT(left_ > 0);
  count_ += count;
  if (!status.ok() && first_error_.ok()) first_error_ = status;
  if (--left_ > 0 || !done_) return;
  if (count_ == 0 && !first_error_.ok()) {
    done_(first_error_.error());
  } else {
    done_(count_);
  }
}

}  // namespace oncelog
