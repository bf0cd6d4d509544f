// Completes the waiters of durable frames, or has them sync their segments, barrier by barrier.
#include "storage/journal/frame_waiters.h"

#include <string>
#include <utility>

namespace oncelog {

void FrameWaiters::add_fence(std::uint64_t frame, std::function<void(Status)> passed) {
  waiting_.push_back({frame, nullptr, {}});
  fences_.push_back(std::move(passed));
}

void FrameWaiters::pass_fence(const Status& outcome) {
  const std::function<void(Status)> passed = std::move(fences_.front());
  fences_.pop_front();
  if (passed) passed(outcome);
}

/// Removes the waiter before it is called, because the call may add others.
FrameWaiters::Waiter FrameWaiters::take_next() {
  const Waiter next = waiting_.front();
  waiting_.pop_front();
  return next;
}

/// The thread has slept since it last used these logs, so they may have left the cache again.
void FrameWaiters::on_durable(std::uint64_t frame) {
  const auto client_at = [this](std::size_t i) {
    return i < waiting_.size() && waiting_[i].log != nullptr ? waiting_[i].log->client() : nullptr;
  };
  for (std::size_t i = 1; i < waiting_.size() && waiting_[i].frame <= frame; ++i) {
    if (waiting_[i].log != nullptr) prefetch_lines<2>(waiting_[i].log);
  }
  while (!waiting_.empty() && waiting_.front().frame <= frame) {
    const Waiter waiter = take_next();
    if (const JournalClient* const client = client_at(2)) prefetch_lines<1>(client);
    if (const JournalClient* const client = client_at(1)) client->prefetch_for_frame(0);
    if (const JournalClient* const client = client_at(0)) client->prefetch_for_frame(1);
    if (waiter.log == nullptr) pass_fence({});
    if (waiter.log != nullptr) waiter.log->client()->on_frame_durable(waiter.end);
  }
}

void FrameWaiters::collect_syncs() {
  std::erase_if(syncing_, [this](const Waiter& waiter) {
    const JournalClient* const client = waiter.log->client();
    if (client != nullptr ? client->is_durable(waiter.end)
                          : waiter.log->acknowledged_end() >= waiter.end.offset)
      return true;
    if (waiter.log->is_healthy()) return false;
    loss_ = make_error(ErrorCode::kIo, "the journal failed, and " +
                                           to_string(waiter.log->name().partition) +
                                           " could not store earlier records of a transaction");
    return true;
  });
}

void FrameWaiters::fall_back() {
  while (!waiting_.empty()) {
    if (waiting_.front().log == nullptr) {
      collect_syncs();
      if (!syncing_.empty()) return;
      is_past_loss_ = !loss_.ok();
    }
    Waiter waiter = take_next();
    if (waiter.log == nullptr) {
      pass_fence(loss_);
    } else if (is_past_loss_) {
      waiter.log->client()->on_frame_lost(loss_.error());
    } else {
      waiter.log->client()->on_frame_failed(waiter.end);
      syncing_.push_back(waiter);
    }
  }
  // No barrier is left to wait for them.
  syncing_.clear();
  loss_ = {};
  is_past_loss_ = false;
}

}  // namespace oncelog
