// What the tiered logs of a store share: the bucket, the cache and the threads that wait for it.
//
// No shard, and no task that a log waits for, ever calls the bucket. Threads start on first use.
// THREADS  any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>

#include "oncelog/remote.h"
#include "oncelog/store_options.h"

#include "storage/io/thread_executor.h"
#include "txn/log/remote/bucket.h"
#include "txn/log/remote/bucket_identity.h"
#include "txn/log/remote/bucket_run.h"
#include "txn/log/remote/node_staleness.h"
#include "txn/log/remote/remote_cache.h"
#include "txn/shard/shard.h"

namespace oncelog {

class RemoteServices {
 public:
  using Task = std::function<void()>;
  using Notify = std::function<void(StoreEvent::Kind, const TopicPartition&, std::string)>;
  enum class Pool : std::uint8_t {
    kDownloads,  ///< these tasks make no blocking call on a shard
    kUploads,
    kCalls,  ///< short work that must not wait behind uploads
    kDeletions,
    kHeartbeat,
  };

  /// Without threads, `run_in_poll` runs the tasks that make blocking calls.
  RemoteServices(RemoteOptions options, Shard& control, std::function<Status(Task)> run_in_poll,
                 Notify notify, BucketIdentity::Sources sources);

  /// Its bucket is a GuardedStore.
  const RemoteOptions& options() const { return options_; }
  Io& io() const { return control_.io(); }
  Shard& control() const { return control_; }
  BucketRun& bucket_run() { return run_; }
  RemoteCache& cache() { return cache_; }
  RemoteCounters& counters() { return counters_; }
  RemoteCounts counts() const;
  BucketIdentity& identity() { return identity_; }
  /// For 30 seconds after `note_outage`, opening a log does not wait for the bucket.
  bool has_outage() const { return io().clock().monotonic_ns() < outage_end_ns_; }
  void note_outage() { outage_end_ns_ = io().clock().monotonic_ns() + 30'000'000'000; }
  NodeStaleness& staleness() { return staleness_; }
  /// Requested when the store closes.
  std::stop_token stop_token() const { return stop_.get_token(); }
  /// Errors: kRemoteUnavailable if the store has no bucket; kNotOpen.
  Status check_usable() const;
  /// REQUIRES: the store has a bucket.
  Bucket bucket(const RemoteLogId& log, const std::stop_token& stop) {
    return {*options_.store, counters_, log, stop};
  }

  /// Errors: those of `check_usable`; kIo if no thread can be started. The task is then dropped.
  Status run(Pool pool, Task task);
  /// Without threads, runs one waiting download. Returns false if there is none.
  bool run_simulated_download();
  /// Reports at most one failed download in 30 seconds.
  void report_download_failure(const TopicPartition& log, const Error& error);
  /// Stops the requests in flight, and waits for all tasks.
  void stop();

 private:
  RemoteCounters counters_;
  BucketRun run_;
  const RemoteOptions options_;
  Shard& control_;
  const std::function<Status(Task)> run_in_poll_;
  const Notify notify_;
  const ThreadOrigin origin_;
  BucketIdentity identity_;
  RemoteCache cache_;
  std::stop_source stop_;
  std::atomic<std::int64_t> next_report_ns_{0};
  std::atomic<std::int64_t> outage_end_ns_{0};
  NodeStaleness staleness_;
  std::deque<Task> simulated_downloads_;
  std::mutex mutex_;
  std::array<std::unique_ptr<ThreadExecutor>, 5> pools_;  // by Pool; guarded by mutex_
};

}  // namespace oncelog
