// Starts a log's periodic tasks, reports their failures, and backs off before it repeats them.
//
// A cause is reported once, and again only after the tasks that it affected have succeeded. Each
// task has its own backoff. On a full disk, the tasks that free space have none.
//
// Once a save has failed, only this class decides when it is repeated, unless a caller waits for
// the result. On a full disk, a retry by every append would write the same large file thousands of
// times.
//
// THREADS  the shard's driver.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string_view>

#include "oncelog/result.h"

#include "txn/log/state/failure_streak.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

enum class BackgroundTask : std::uint8_t {
  kRetention,
  kDeletion,  ///< renames the segments below the log start offset
  kRemoval,   ///< unlinks renamed files
  kCompaction,
  kIndexes,     ///< saves the derived files of sealed segments
  kCheckpoint,  ///< saves the sidecar
  kSettings,
  kEpochs,  ///< saves the leader epoch file
};
inline constexpr std::size_t kBackgroundTaskCount = 8;

class BackgroundTasks {
 public:
  /// Calls its argument once, on the log's driver.
  using Work = std::function<void(const Done&)>;

  BackgroundTasks(const LogEnvironment& env, const LogMetadata& metadata,
                  const LogLifecycle& lifecycle, LogTasks& tasks)
      : env_(env), metadata_(metadata), lifecycle_(lifecycle), tasks_(tasks) {}

  /// False while the task is running or backing off.
  bool may_start(BackgroundTask task) const;
  /// If `may_start`, calls `work` now, records its result, and returns true.
  bool start(BackgroundTask task, const Work& work);
  /// `start` for the log's timer; returns its next deadline. A task that is no longer needed counts
  /// as successful.
  std::int64_t start_if(bool is_needed, BackgroundTask task, const Work& work);
  /// Takes the result of an attempt that another operation made. Ignores an interruption, and the
  /// error of a log that is offline or closing.
  void record(BackgroundTask task, const Status& result);

  bool is_failing(BackgroundTask task) const { return streaks_.contains(task); }
  /// The consecutive failures of each failing task, by its metric label.
  std::map<std::string_view, std::int64_t> failures() const;

 private:
  std::int64_t earliest_start_ns(BackgroundTask task) const;

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const LogLifecycle& lifecycle_;
  LogTasks& tasks_;

  std::bitset<kBackgroundTaskCount> running_;
  std::map<BackgroundTask, FailureStreak> streaks_;
};

}  // namespace oncelog
