// Counts the batches of a deletion.
#include "txn/offsets/removal.h"

#include <utility>

namespace oncelog {

std::function<void(Status)> Removal::add_batch(std::size_t tombstones) {
  const MutexLock lock(mutex_);
  ++left_;
  return [self = shared_from_this(), tombstones](const Status& outcome) {
    self->finish_one(outcome, tombstones);
  };
}

void Removal::when_done(Callback done) {
  {
    const MutexLock lock(mutex_);
    done_ = std::move(done);
  }
  finish_one({}, 0);
}

void Removal::finish_one(const Status& outcome, std::size_t tombstones) {
  Callback done;
  Result<std::size_t> result = std::size_t{0};
  {
    const MutexLock lock(mutex_);
    if (result_.ok())
      result_ = outcome.ok() ? Result<std::size_t>(*result_ + tombstones) : outcome.error();
    if (--left_ > 0) return;
    done = std::exchange(done_, nullptr);
    result = result_;
  }
  done(std::move(result));
}

}  // namespace oncelog
