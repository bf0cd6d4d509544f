// The progress of one log's synchronization with the bucket, whose steps run one at a time.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <optional>

#include "oncelog/bucket_history.h"
#include "oncelog/remote.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class SyncState {
 public:
  /// Waits for the running step. Errors: kBusy if it may not.
  Status begin_step(bool may_wait) ONCELOG_EXCLUDES(mutex_);
  /// Returns the result of the previous step.
  Status end_step(const Status& result, std::int64_t now_ns) ONCELOG_EXCLUDES(mutex_);
  Status last_result() const ONCELOG_EXCLUDES(mutex_);

  /// The manifest may differ from the log, so a step is due.
  void invalidate() { is_current_ = false; }
  bool is_current() const { return is_current_; }
  /// Returns false if a periodic step is queued already, or must wait after failures.
  bool schedule(std::int64_t now_ns) ONCELOG_EXCLUDES(mutex_);
  void unschedule() { is_scheduled_ = false; }

  /// Retention's checks run one at a time, concurrently with the steps. False if one is running.
  bool begin_check();
  void end_check();
  /// Returns whether the running check has ended in time.
  bool await_check(std::int64_t wait_ms);

  /// See `Log::set_tiering_consent`. None if that was never called.
  std::optional<TieringConsent> consent() const ONCELOG_EXCLUDES(mutex_);
  void set_consent(const TieringConsent& consent) ONCELOG_EXCLUDES(mutex_);

  /// See `RemoteState::switch_serial`.
  std::atomic<std::int64_t> switch_serial{0};
  std::atomic<BucketHistory> history{BucketHistory::kUnknown};
  /// A replica was opened with records, and has found no manifest since.
  std::atomic<bool> awaits_first_manifest{false};
  std::atomic<bool> has_failed_check{false};
  /// The bucket may have objects that no manifest lists.
  std::atomic<bool> needs_sweep{true};
  /// A periodic step has left such objects to another thread; the last such deletion has failed.
  std::atomic<bool> is_deleting{false};
  std::atomic<bool> has_failed_deletion{false};
  /// Local retention stops here. The bucket listed the earlier segments after they had expired.
  std::atomic<Offset> audited_end{0};

 private:
  std::atomic<bool> is_current_{false};
  std::atomic<bool> is_scheduled_{false};
  std::mutex check_mutex_;
  std::condition_variable checked_;
  bool is_checking_ = false;  // guarded by check_mutex_
  mutable Mutex mutex_;
  std::condition_variable idle_;
  bool is_running_ ONCELOG_GUARDED_BY(mutex_) = false;
  std::optional<TieringConsent> consent_ ONCELOG_GUARDED_BY(mutex_);
  Status last_result_ ONCELOG_GUARDED_BY(mutex_);
  std::int64_t backoff_ns_ ONCELOG_GUARDED_BY(mutex_) = 0;
  std::int64_t retry_at_ns_ ONCELOG_GUARDED_BY(mutex_) = 0;
};

}  // namespace oncelog
