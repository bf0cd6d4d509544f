// Makes threads wait for the decisions of IoAdmission.
#include "storage/scheduler/io_scheduler.h"

#include <atomic>
#include <chrono>
#include <memory>

#include "storage/io/device_calls.h"
#include "storage/io/fork_generation.h"
#include "storage/io/monotonic_time.h"

namespace oncelog {
namespace {

struct DeviceEntry {
  std::uint64_t device = 0;
  std::uint64_t generation = 0;  // a child of `fork` may have inherited a locked scheduler
  DeviceEntry* next = nullptr;
  IoScheduler scheduler;
};

}  // namespace

IoScheduler* IoScheduler::of(int descriptor) {
  static std::atomic<DeviceEntry*> entries{nullptr};  // only grows, and so needs no lock
  const auto found = stat_descriptor(descriptor);
  if (!found) return nullptr;
  const std::uint64_t generation = fork_generation();
  for (DeviceEntry* first = entries;;) {
    for (DeviceEntry* entry = first; entry != nullptr; entry = entry->next) {
      if (entry->device == found->device && entry->generation == generation)
        return &entry->scheduler;
    }
    auto added = std::make_unique<DeviceEntry>();
    added->device = found->device;
    added->generation = generation;
    added->next = first;
    if (entries.compare_exchange_strong(first, added.get())) return &added.release()->scheduler;
  }
}

IoScheduler::Turn::Turn(IoScheduler* scheduler, IoClass kind, std::int64_t bytes, int depth)
    : scheduler_(scheduler), bytes_(bytes) {
  if (scheduler_ == nullptr) return;
  IoAdmission& admission = scheduler_->admission_;
  std::unique_lock lock(scheduler_->mutex_);
  ticket_ = admission.add(kind, bytes, monotonic_now_ns(), depth);
  while (!admission.try_start(ticket_, monotonic_now_ns())) {
    scheduler_->changed_.wait_for(
        lock, std::chrono::nanoseconds(admission.retry_ns(ticket_, monotonic_now_ns())));
  }
  lock.unlock();
  scheduler_->changed_.notify_all();  // the next request may fit too
}

IoScheduler::Turn::~Turn() {
  if (scheduler_ == nullptr) return;
  {
    const std::lock_guard lock(scheduler_->mutex_);
    scheduler_->admission_.finish(ticket_, bytes_, monotonic_now_ns());
  }
  scheduler_->changed_.notify_all();
}

void IoScheduler::on_commit(std::int64_t latency_ns) {
  const std::int64_t now_ns = monotonic_now_ns();
  commits_.record(now_ns - latency_ns, now_ns);
}

std::int64_t IoScheduler::piece_bytes() {
  const std::lock_guard lock(mutex_);
  return admission_.window().piece_bytes();
}

std::int64_t IoScheduler::grant_read_ahead() {
  const std::lock_guard lock(mutex_);
  return admission_.grant_read_ahead(monotonic_now_ns());
}

bool IoScheduler::has_commits() {
  const std::lock_guard lock(mutex_);
  return admission_.has_commits(monotonic_now_ns());
}

IoAdmission::Counts IoScheduler::counts() {
  const std::lock_guard lock(mutex_);
  return admission_.counts();
}

}  // namespace oncelog
