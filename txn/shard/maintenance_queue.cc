// The lane of a store's upkeep.
#include "txn/shard/maintenance_queue.h"

#include <utility>

namespace oncelog {
Executor& UpkeepLane::executor() {
  if (!executor_ && shard_.io().has_threads()) {
    Result<std::unique_ptr<ThreadExecutor>> started =
        ThreadExecutor::create(1, ThreadPriority::kLow);
    if (started.ok()) executor_ = std::move(started).value();
  }
  return executor_ ? *executor_ : shard_.io().executor();
}

Executor& UpkeepLane::flush_executor() {
  constexpr std::size_t kThreadsMax = 64;
  // An embedder's own executor keeps these tasks: it may count them or wait for them.
  const bool is_builtin = dynamic_cast<ThreadExecutor*>(&shard_.io().executor()) != nullptr;
  if (!flush_executor_ && is_builtin && shard_.io().has_threads() && !has_lowered_priority()) {
    Result<std::unique_ptr<ThreadExecutor>> started = ThreadExecutor::create_growing(kThreadsMax);
    if (started.ok()) flush_executor_ = std::move(started).value();
  }
  return flush_executor_ ? *flush_executor_ : shard_.io().executor();
}

void UpkeepLane::ask_for_turn(Turn turn) {
  if (!pace_) pace_.emplace(shard_.metrics());
  waiting_.push_back(std::move(turn));
  call_next();
}

void UpkeepLane::call_next() {
  if (is_called_ || waiting_.empty()) return;
  is_called_ = true;
  shard_.post_at(free_at_ns_, [this] {
    const Turn turn = std::move(waiting_.front());
    waiting_.pop_front();
    if (turn()) return;
    is_called_ = false;
    call_next();
  });
}

void UpkeepLane::end_turn(std::int64_t bytes, std::int64_t took_ns, bool hurry) {
  const std::int64_t pause_ns = pace_->pause_after(bytes, took_ns);
  free_at_ns_ = shard_.metrics().now_ns() + (hurry ? 0 : pause_ns);
  is_called_ = false;
  call_next();
}

}  // namespace oncelog
