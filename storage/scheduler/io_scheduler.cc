// Makes threads wait for the decisions of IoAdmission.
#include "storage/scheduler/io_scheduler.h"

#include <sys/stat.h>

#include <atomic>
#include <chrono>
#include <memory>

#include "storage/io/fork_generation.h"

namespace oncelog {
namespace {

std::int64_t steady_ns() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

struct DeviceEntry {
  dev_t device = 0;
  std::uint64_t generation = 0;  // a child of `fork` may have inherited a locked scheduler
  DeviceEntry* next = nullptr;
  IoScheduler scheduler;
};

}  // namespace

IoScheduler* IoScheduler::of(int descriptor) {
  static std::atomic<DeviceEntry*> entries{nullptr};  // only grows, and so needs no lock
  struct ::stat found {};
  if (descriptor < 0 || ::fstat(descriptor, &found) != 0) return nullptr;
  const std::uint64_t generation = fork_generation();
  for (DeviceEntry* first = entries;;) {
    for (DeviceEntry* entry = first; entry != nullptr; entry = entry->next) {
      if (entry->device == found.st_dev && entry->generation == generation)
        return &entry->scheduler;
    }
    auto added = std::make_unique<DeviceEntry>();
    added->device = found.st_dev;
    added->generation = generation;
    added->next = first;
    if (entries.compare_exchange_strong(first, added.get())) return &added.release()->scheduler;
  }
}

IoScheduler::Turn::Turn(IoScheduler* scheduler, IoClass kind, std::int64_t bytes)
    : scheduler_(scheduler), bytes_(bytes) {
  if (scheduler_ == nullptr) return;
  IoAdmission& admission = scheduler_->admission_;
  std::unique_lock lock(scheduler_->mutex_);
  ticket_ = admission.add(kind, bytes, steady_ns());
  while (!admission.try_start(ticket_, steady_ns())) {
    scheduler_->changed_.wait_for(
        lock, std::chrono::nanoseconds(admission.retry_ns(ticket_, steady_ns())));
  }
  lock.unlock();
  scheduler_->changed_.notify_all();  // the next request may fit too
}

IoScheduler::Turn::~Turn() {
  if (scheduler_ == nullptr) return;
  {
    const std::lock_guard lock(scheduler_->mutex_);
    scheduler_->admission_.finish(ticket_, bytes_, steady_ns());
  }
  scheduler_->changed_.notify_all();
}

void IoScheduler::on_commit(std::int64_t latency_ns) {
  const std::int64_t now_ns = steady_ns();
  commits_.record(now_ns - latency_ns, now_ns);
}

std::int64_t IoScheduler::piece_bytes() {
  const std::lock_guard lock(mutex_);
  return admission_.window().piece_bytes();
}

bool IoScheduler::has_commits() {
  const std::lock_guard lock(mutex_);
  return admission_.has_commits(steady_ns());
}

IoAdmission::Counts IoScheduler::counts() {
  const std::lock_guard lock(mutex_);
  return admission_.counts();
}

}  // namespace oncelog
