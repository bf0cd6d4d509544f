// Chooses the thread for each task.
#include "txn/log/remote/remote_services.h"

#include <cstddef>
#include <utility>

#include "txn/log/remote/guarded_store.h"

namespace oncelog {
namespace {

/// `run` keeps the inner store alive.
RemoteOptions with_guarded_store(RemoteOptions options, BucketRun& run) {
  if (options.store != nullptr) options.store = std::make_shared<GuardedStore>(*options.store, run);
  return options;
}

}  // namespace

RemoteServices::RemoteServices(RemoteOptions options, Shard& control,
                               std::function<Status(Task)> run_in_poll, Notify notify,
                               BucketIdentity::Sources sources)
    : run_(options.store, counters_, control.io(), sources.online_data_dirs),
      options_(with_guarded_store(std::move(options), run_)),
      control_(control),
      run_in_poll_(std::move(run_in_poll)),
      notify_(std::move(notify)),
      identity_(options_.store.get(), counters_, control.io(), std::move(sources)),
      cache_(control.io().clock(), options_.cache_bytes) {}

RemoteCounts RemoteServices::counts() const {
  RemoteCounts counts = counters_.get();
  counts.cache_bytes = static_cast<std::uint64_t>(cache_.bytes());
  return counts;
}

Status RemoteServices::check_usable() const {
  if (stop_.stop_requested()) return make_error(ErrorCode::kNotOpen, "the store is closed");
  if (options_.store != nullptr) return {};
  return make_error(ErrorCode::kRemoteUnavailable,
                    "the log is tiered, but the store has no bucket; set remote.storage.url "
                    "(StoreOptions::remote)");
}

Status RemoteServices::run(Pool pool, Task task) {
  const std::lock_guard lock(mutex_);
  ONCELOG_TRY(check_usable());
  if (!io().has_threads()) {
    if (pool != Pool::kDownloads) return run_in_poll_(std::move(task));
    simulated_downloads_.push_back(std::move(task));
    control_.post([this] { control_.background([this] { run_simulated_download(); }, [] {}); });
    return {};
  }
  std::unique_ptr<ThreadExecutor>& threads = pools_.at(static_cast<std::size_t>(pool));
  if (threads == nullptr) {
    const ThreadOrigin::Scope scope(origin_);
    const bool uploads = pool == Pool::kUploads || pool == Pool::kDeletions;
    ONCELOG_TRY_ASSIGN(threads, ThreadExecutor::create_growing(uploads ? options_.copier_threads
                                                                       : options_.reader_threads));
  }
  threads->run(std::move(task));
  return {};
}

bool RemoteServices::run_simulated_download() {
  if (simulated_downloads_.empty()) return false;
  const Task task = std::move(simulated_downloads_.front());
  simulated_downloads_.pop_front();
  task();
  return true;
}

void RemoteServices::report_download_failure(const TopicPartition& log, const Error& error) {
  constexpr std::int64_t kReportIntervalNs = 30'000'000'000;
  const std::int64_t now_ns = io().clock().monotonic_ns();
  std::int64_t due_ns = next_report_ns_;
  if (now_ns >= due_ns &&
      next_report_ns_.compare_exchange_strong(due_ns, now_ns + kReportIntervalNs))
    notify_(StoreEvent::Kind::kRemoteFailed, log, "a download failed: " + to_string(error));
}

void RemoteServices::stop() {
  stop_.request_stop();
  std::unique_lock lock(mutex_);
  auto pools = std::exchange(pools_, {});
  lock.unlock();
  pools = {};
  while (run_simulated_download()) {
  }
}

}  // namespace oncelog
