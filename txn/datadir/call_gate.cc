// Counts running calls.
#include "txn/datadir/call_gate.h"

#include <utility>

#include "storage/base/assert.h"

namespace oncelog {

Status CallGate::enter() {
  const MutexLock lock(mutex_);
  if (is_closed_) return make_error(ErrorCode::kNotOpen, "the store is closed");
  ++calls_;
  return {};
}

void CallGate::leave() {
  const MutexLock lock(mutex_);
  ONCELOG_ASSERT(calls_ > 0);
  if (--calls_ == 0) idle_.notify_all();
}

bool CallGate::close() {
  MutexLock lock(mutex_);
  const bool was_closed = std::exchange(is_closed_, true);
  while (calls_ > 0)
    lock.wait(idle_);
  return !was_closed;
}

}  // namespace oncelog
