// Counts operations in flight.
#include "txn/coordinator/pending_work.h"

#include "storage/base/assert.h"

namespace oncelog {

Then PendingWork::track(Then then) {
  ++count_;
  const auto held = std::make_shared<Then>(std::move(then));
  return [this, owner = keep_alive(), held](const Status& status) {
    const auto finish = [this, held, status] {
      ONCELOG_ASSERT(*held != nullptr && count_ > 0);
      std::exchange(*held, nullptr)(status);
      if (--count_ > 0) return;
      for (const std::function<void()>& idle : std::exchange(idle_, {}))
        idle();
    };
    control_.dispatch([this, owner, finish] { control_.at_round_end(owner, finish); });
  };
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
