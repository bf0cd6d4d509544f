// Executors and scheduling for background maintenance.
#include "txn/shard/maintenance_queue.h"

#include <utility>

#include "storage/base/assert.h"

namespace oncelog {
Executor& MaintenanceQueue::executor() {
  if (!executor_ && shard_.io().has_threads()) {
    const ThreadOrigin::Scope scope(origin_);
    Result<std::unique_ptr<ThreadExecutor>> started = ThreadExecutor::create(1);
    if (started.ok()) executor_ = std::move(started).value();
  }
  return executor_ ? *executor_ : shard_.io().executor();
}

Executor& MaintenanceQueue::flush_executor() {
  constexpr std::size_t kThreadsMax = 64;
  return start_once(flush_executor_, kThreadsMax);
}

Executor& MaintenanceQueue::linked_executor() {
  constexpr std::size_t kThreadsMax = 64;
  return start_once(linked_executor_, kThreadsMax);
}

Executor& MaintenanceQueue::tail_executor() {
  Executor& started = start_once(tail_executor_, 1);
  if (!tail_executor_) return started;
  if (!tail_rounds_) tail_rounds_.emplace(shard_, started);
  return *tail_rounds_;
}

Executor& MaintenanceQueue::writeback_executor() {
  constexpr std::size_t kThreadsMax = 4;
  return start_once(writeback_executor_, kThreadsMax);
}

Executor& MaintenanceQueue::comparison_executor() {
  constexpr std::size_t kThreadsMax = 2;
  return start_once(comparison_executor_, kThreadsMax);
}

Executor& MaintenanceQueue::start_once(std::unique_ptr<ThreadExecutor>& own,
                                       std::size_t threads_max) {
  if (own) return *own;
  // An embedder's own executor keeps these tasks: it may count them or wait for them.
  const bool is_builtin = dynamic_cast<ThreadExecutor*>(&shard_.io().executor()) != nullptr;
  if (is_builtin && shard_.io().has_threads()) {
    const ThreadOrigin::Scope scope(origin_);
    Result<std::unique_ptr<ThreadExecutor>> started = ThreadExecutor::create_growing(threads_max);
    if (started.ok()) own = std::move(started).value();
  }
  return own ? *own : shard_.io().executor();
}

void MaintenanceQueue::request_turn(Turn turn) {
  waiting_.push_back(std::move(turn));
  schedule_next();
}

void MaintenanceQueue::schedule_next() {
  if (has_turn_ || waiting_.empty()) return;
  has_turn_ = true;
  shard_.post([this] {
    const Turn turn = std::move(waiting_.front());
    waiting_.pop_front();
    if (turn()) return;
    has_turn_ = false;
    schedule_next();
  });
}

void MaintenanceQueue::end_turn() {
  ONCELOG_ASSERT(has_turn_);
  has_turn_ = false;
  schedule_next();
}

}  // namespace oncelog
