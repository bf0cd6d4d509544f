// Decides from the heartbeat whether this run of a store may change the bucket.
//
// A clone has its source's leader epochs, so the manifests cannot fence it. Each run of a node
// therefore has a token, and `GuardedStore` passes changes on only while the heartbeat has that
// token. bucket_run.cc gives the reason for each transition of `BucketOwnership`:
//
//   From       To         When the heartbeat
//   kStarting  kOwner     is missing, or is that of the cleanly stopped predecessor
//   kStarting  kWatching  is any other
//   kWatching  kOwner     is unchanged for three intervals and 2 s
//   kWatching  kBarred    is renewed twice by others
//   kOwner     kWatching  was written by another run
//
// kBarred is stored in the data directories until `oncelog remote unbar`.
//
// THREADS  any thread. `renew` and `finish` block.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "oncelog/bucket_ownership.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/remote/heartbeat.h"
#include "txn/log/remote/run_files.h"

namespace oncelog {

class BucketRun {
 public:
  /// Borrows `counters` and `io`. Only `renew` REQUIRES that `store` is not null.
  BucketRun(std::shared_ptr<ObjectStore> store, RemoteCounters& counters, Io& io,
            std::function<std::vector<std::string>()> online_data_dirs)
      : store_(std::move(store)),
        counters_(counters),
        io_(io),
        online_data_dirs_(std::move(online_data_dirs)) {}

  BucketOwnership ownership() const { return ownership_; }
  void require_ownership(std::string_view member) ONCELOG_EXCLUDES(mutex_);
  /// A data directory has the bar of an earlier run.
  void inherit_bar() { ownership_ = BucketOwnership::kBarred; }

  /// Errors: see `require_bucket_ownership`.
  Status admit_change() ONCELOG_EXCLUDES(failure_mutex_);
  /// Writes or watches the heartbeat, if `check_bucket` succeeds. Returns whether the logs must be
  /// synchronized, because another writer was seen or a refused change can now be made.
  Result<bool> renew(const RemoteHeartbeat& heartbeat, const std::function<Status()>& check_bucket,
                     const std::stop_token& stop) ONCELOG_EXCLUDES(mutex_);
  /// Records a clean stop. REQUIRES: the store makes no more requests.
  void finish() ONCELOG_EXCLUDES(mutex_);

 private:
  struct Watch {
    StoredHeartbeat last = {};
    int renewals = 0;           // by others
    std::int64_t quiet_ns = 0;  // since the last change or failure
    bool has_failed_claim = false;
  };

  RunFiles files() const { return {io_.files(), online_data_dirs_()}; }
  std::int64_t now_ns() const { return io_.clock().monotonic_ns(); }
  Result<bool> renew_shared(const RemoteHeartbeat& heartbeat, const std::stop_token& stop) const;
  void begin(const RemoteHeartbeat& heartbeat) ONCELOG_REQUIRES(mutex_);
  bool is_own(const StoredHeartbeat& found) const ONCELOG_REQUIRES(mutex_);
  void extend_lease(const RemoteHeartbeat& heartbeat) ONCELOG_REQUIRES(mutex_);
  bool observe(const StoredHeartbeat& found) ONCELOG_REQUIRES(mutex_);
  Result<bool> claim_or_watch(const HeartbeatObject& object, const RemoteHeartbeat& heartbeat)
      ONCELOG_REQUIRES(mutex_);
  Error save_bar() ONCELOG_REQUIRES(mutex_);

  const std::shared_ptr<ObjectStore> store_;
  RemoteCounters& counters_;
  Io& io_;
  const std::function<std::vector<std::string>()> online_data_dirs_;
  std::atomic<BucketOwnership> ownership_{BucketOwnership::kShared};
  std::atomic<std::int64_t> lease_end_ns_{0};
  std::atomic<bool> has_refused_{false};
  Mutex failure_mutex_;
  Status last_renewal_ ONCELOG_GUARDED_BY(failure_mutex_);

  Mutex mutex_;                                           // held during a renewal
  std::string member_ ONCELOG_GUARDED_BY(mutex_);         // empty for a single node
  std::string token_ ONCELOG_GUARDED_BY(mutex_);          // empty until the first renewal
  std::string stopped_token_ ONCELOG_GUARDED_BY(mutex_);  // of the previous run; may be empty
  std::int64_t sent_serial_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::int64_t renewal_end_ns_ ONCELOG_GUARDED_BY(mutex_) = 0;
  Watch watch_ ONCELOG_GUARDED_BY(mutex_);
  bool has_saved_bar_ ONCELOG_GUARDED_BY(mutex_) = false;
};

}  // namespace oncelog
