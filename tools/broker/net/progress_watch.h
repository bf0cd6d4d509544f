// Reports a start or stop that takes long, and notices when it makes no more progress.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include <pthread.h>

#include "txn/internal/startup.h"

namespace oncelog::tools::broker {

/// Records the latest step of the process's store. THREADS  any.
void note_progress(const StoreProgress& progress);

/// Notifies systemd that the broker accepts clients, if $NOTIFY_SOCKET is set.
void notify_ready();

/// Logs the progress of a start or stop, and asks systemd to wait while there is some.
class ProgressReport {
 public:
  /// `activity` is "starting" or "stopping". It may go `patience_seconds` without a step.
  ProgressReport(std::string activity, std::int64_t patience_seconds);

  /// `seconds` have passed since the activity began. Returns false if it has stalled.
  bool report(std::int64_t seconds);

 private:
  std::string activity_;
  std::int64_t patience_seconds_;
  std::uint64_t steps_;
  std::int64_t last_step_seconds_ = 0;
  std::string last_step_;
};

/// While it exists, a thread makes a report every two seconds.
class ProgressWatch {
 public:
  /// `on_stall` may be null, and runs on that thread.
  explicit ProgressWatch(ProgressReport report, std::function<void()> on_stall = nullptr);
  ProgressWatch(const ProgressWatch&) = delete;
  ProgressWatch& operator=(const ProgressWatch&) = delete;
  ~ProgressWatch();

 private:
  void run();

  ProgressReport report_;
  const std::function<void()> on_stall_;
  std::mutex mutex_;
  std::condition_variable ended_;
  bool has_ended_ = false;           // guarded by mutex_
  std::optional<pthread_t> thread_;  // none at the thread limit, which must not abort a shutdown
};

}  // namespace oncelog::tools::broker
