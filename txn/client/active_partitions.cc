// Watches a consumer's idle partitions with long polls.
#include "txn/client/active_partitions.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/log_core.h"

namespace oncelog {

void ActivePartitions::activate(std::size_t index) {
  const std::lock_guard lock(mutex_);
  if (index >= watches_.size()) watches_.resize(index + 1);
  active_.insert(index);
}

std::size_t ActivePartitions::count() const {
  const std::lock_guard lock(mutex_);
  return active_.size();
}

std::size_t ActivePartitions::next(std::size_t index) const {
  const std::lock_guard lock(mutex_);
  ONCELOG_ASSERT(!active_.empty());
  const auto found = active_.lower_bound(index);
  return found == active_.end() ? *active_.begin() : *found;
}

void ActivePartitions::on_drained(std::size_t index, const AssignedPartition& partition) {
  // Fetching from this many idle logs costs less than waking their shard for a long poll.
  constexpr std::size_t kUnwatchedMax = 8;
  {
    const std::lock_guard lock(mutex_);
    if (active_.size() <= kUnwatchedMax) return;
    const Watch& known = watches_[index];
    if (known.is_registered && known.covers(partition.position()) && partition.is_settled()) {
      active_.erase(index);
      return;
    }
  }
  watch(index, partition);
}

void ActivePartitions::watch_all(const AssignedPartitions& partitions) {
  std::unique_lock lock(mutex_);
  const std::vector<std::size_t> indexes(active_.begin(), active_.end());
  lock.unlock();
  for (const std::size_t index : indexes)
    watch(index, *partitions[index]);
}

void ActivePartitions::watch(std::size_t index, const AssignedPartition& partition) {
  const std::shared_ptr<LogCore>& log = partition.core();
  std::unique_lock lock(mutex_);
  if (watches_[index].covers(partition.position())) return;
  const Watch added{log->next_wait_id(), partition.position()};
  const WaitId replaced = std::exchange(watches_[index], added).id;
  lock.unlock();
  log->route().post([self = shared_from_this(), log, index, added, replaced] {
    if (replaced != 0) log->cancel_waits(replaced, replaced);
    const auto done = [self, index, id = added.id](const Result<WaitOutcome>& outcome) {
      self->on_completed(index, id, outcome.status());
    };
    log->when({added.offset, self->isolation_, done, added.id});
    self->on_registered(index, added.id);
  });
}

void ActivePartitions::on_registered(std::size_t index, WaitId id) {
  const std::lock_guard lock(mutex_);
  if (watches_[index].id == id) watches_[index].is_registered = true;
}

void ActivePartitions::on_completed(std::size_t index, WaitId id, const Status& status) {
  const std::lock_guard lock(mutex_);
  if (watches_[index].id != id) return;
  watches_[index] = {};
  active_.insert(index);
  // kBusy: the log has too many long polls. The next wait registers again.
  if (!status.ok() && status.error().code != ErrorCode::kBusy) failure_ = status;
  signal_locked();
}

void ActivePartitions::cancel_watches(const AssignedPartitions& partitions) {
  for (std::size_t index = 0; index < partitions.size(); ++index) {
    std::unique_lock lock(mutex_);
    const WaitId id = std::exchange(watches_[index], {}).id;
    lock.unlock();
    if (id != 0) partitions[index]->log().cancel_wait(id);
  }
}

void ActivePartitions::signal_locked() {
  is_signalled_ = true;
  changed_.notify_all();
  if (reply_) std::exchange(reply_, nullptr)(std::exchange(failure_, {}));
}

void ActivePartitions::signal() {
  const std::lock_guard lock(mutex_);
  signal_locked();
}

void ActivePartitions::clear_signal() {
  const std::lock_guard lock(mutex_);
  is_signalled_ = false;
}

void ActivePartitions::when(std::function<void(Status)> reply) {
  const std::lock_guard lock(mutex_);
  if (reply_) reply_({});
  reply_ = std::move(reply);
  if (is_signalled_) signal_locked();
  is_signalled_ = false;
}

Status ActivePartitions::wait(std::int64_t timeout_ns) {
  constexpr std::int64_t kWaitMaxNs = 3'600'000'000'000;  // a longer wait could overflow
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, std::chrono::nanoseconds(std::min(timeout_ns, kWaitMaxNs)),
                    [this] { return is_signalled_ || is_interrupted_; });
  is_signalled_ = false;
  return std::exchange(failure_, {});
}

void ActivePartitions::interrupt() {
  const std::lock_guard lock(mutex_);
  is_interrupted_ = true;
  changed_.notify_all();
}

bool ActivePartitions::take_interruption() {
  const std::lock_guard lock(mutex_);
  return std::exchange(is_interrupted_, false);
}

}  // namespace oncelog
