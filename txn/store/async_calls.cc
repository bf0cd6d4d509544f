// Chooses the thread for each call.
#include "txn/store/async_calls.h"

#include <utility>

#include "txn/log/log_core.h"

namespace oncelog {

Status AsyncCalls::run_in_order(std::function<void()> call) {
  const CallGate::Call admission(gate_);
  ONCELOG_TRY(admission.status());
  if (!io_->has_threads()) {
    simulated_.push_back(std::move(call));
    // The simulated executor chooses the time, but cannot make blocking calls itself.
    control_.post([this] { control_.background([] {}, [this] { ++due_; }); });
    return {};
  }
  const std::lock_guard lock(mutex_);
  if (!ordered_) {
    const ThreadOrigin::Scope scope(origin_);
    ONCELOG_TRY_ASSIGN(ordered_, ThreadExecutor::create(1));
  }
  ordered_->run(std::move(call));
  return {};
}

Status AsyncCalls::fetch(PendingFetch pending) {
  if (!io_->has_threads()) {
    return run_in_order([it = std::move(pending)] { it.run({}); });
  }
  const auto admission = std::make_shared<CallGate::Call>(gate_);
  ONCELOG_TRY(admission->status());
  pending.admission = admission;
  const std::string& directory = pending.log->directory();
  const std::lock_guard lock(mutex_);
  std::unique_ptr<DiskReader>& reader = readers_[directory.substr(0, directory.rfind('/'))];
  if (!reader) {
    const ThreadOrigin::Scope scope(origin_);
    ONCELOG_TRY_ASSIGN(reader, DiskReader::create(io_));
  }
  reader->add(std::make_shared<PendingFetch>(std::move(pending)));
  return {};
}

std::size_t AsyncCalls::poll() {
  std::size_t count = 0;
  for (; !simulated_.empty() && due_ > 0 && !Shard::in_callback(); ++count) {
    const std::function<void()> call = std::move(simulated_.front());
    simulated_.pop_front();
    --due_;
    call();
  }
  return count;
}

void AsyncCalls::stop() {
  gate_.close();
  readers_.clear();
  ordered_ = nullptr;
  due_ = simulated_.size();
  poll();
}

}  // namespace oncelog
