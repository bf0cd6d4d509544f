// Matches I/O completions with their handlers.
#include "txn/shard/in_flight_io.h"

#include <utility>

#include "storage/base/assert.h"
#include "storage/io/monotonic_time.h"

namespace oncelog {

void InFlightIo::submit(IoRequest&& request, std::shared_ptr<void>&& owner, Done&& done) {
  ONCELOG_ASSERT(done != nullptr);
  if (free_slots_.empty()) {
    free_slots_.push_back(slots_.size());
    slots_.emplace_back();
  }
  const std::size_t slot = free_slots_.back();
  free_slots_.pop_back();
  slots_[slot] = {std::move(owner), std::move(done), metrics_.now_ns(),
                  cost_of(request) == IoRequest::Kind::kSync, request.may_block};
  ++count_;
  request.token = slot;
  unsubmitted_.push_back(std::move(request));
}

void InFlightIo::poll(std::int64_t timeout_ns, DriverKind driver) {
  if (!completed_.empty()) timeout_ns = 0;  // from `start`
  for (IoRequest& request : unsubmitted_) {
    request.may_block =
        request.may_block && policy_.allows(driver, cost_of(request), unsubmitted_.size(), count_);
    queue_.submit(std::move(request));
  }
  unsubmitted_.clear();
  queue_.poll(completed_, timeout_ns);
}

std::size_t InFlightIo::run_handlers() {
  const std::size_t handled = completed_.size();
  const std::int64_t now_ns = completed_.empty() ? 0 : metrics_.now_ns();
  for (IoCompletion& completion : completed_) {
    const auto slot = static_cast<std::size_t>(completion.token);
    ONCELOG_ASSERT(slot < slots_.size());
    ONCELOG_ASSERT(slots_[slot].done);
    const Slot ended = std::exchange(slots_[slot], {});
    free_slots_.push_back(slot);
    --count_;
    metrics_.count_io(completion, ended.begun_ns, now_ns);
    if (ended.waits_for_device && meter_ != nullptr) {
      // A scheduler is shared among stores, which may have different clocks.
      const std::int64_t end_ns = scheduler_ == nullptr ? now_ns : monotonic_now_ns();
      meter_->on_busy(end_ns - (now_ns - ended.begun_ns), end_ns);
    }
    if (ended.is_commit && (completion.kind == IoRequest::Kind::kSync || completion.synced)) {
      policy_.on_sync(now_ns - ended.begun_ns);
      if (scheduler_ != nullptr) scheduler_->on_commit(now_ns - ended.begun_ns);
    }
    ended.done(std::move(completion));
  }
  completed_.clear();
  return handled;
}

}  // namespace oncelog
