// Holds and stores the settings of an open log.
//
// THREADS  the shard's driver, except where marked.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "oncelog/log_settings.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/settings/listed_settings.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

/// The warning for settings that take effect although they could not be stored.
std::string describe_unstored_settings(const Error& cause);

class SettingsWriter {
 public:
  explicit SettingsWriter(const LogContext& log);

  /// Any thread.
  LogSettings get() const ONCELOG_EXCLUDES(mutex_);
  /// Any thread. The log's other parts have its options without these bytes.
  std::string user_data() const ONCELOG_EXCLUDES(mutex_);
  /// The opening thread may call this and the next two.
  void set(const LogSettings& settings) ONCELOG_EXCLUDES(mutex_);
  /// Every save repeats these, whoever changes the settings.
  void set_listed(ListedValues listed) { listed_ = std::move(listed); }
  /// The file lacks the current settings.
  void save_later();

  /// Returns when the settings are durable. On a full disk it warns and succeeds, because a
  /// shorter retention is how space is freed, unless they keep more records, change the user's
  /// data, or turn tiered storage on or off.
  Task<Status> save(const LogSettings& settings, bool changes_tiering);
  /// When `save_again` is due; kNoDeadline if the settings are stored.
  std::int64_t retry_ns() const { return retry_ns_; }
  Task<Status> save_again();
  /// Reads the file. False after an error.
  Task<bool> are_stored_as_tiered();

 private:
  /// Sets `stored` to the options that the file put in force and its user's data, if it can be
  /// read.
  Task<Status> write(const LogSettings& settings, LogOptions& stored);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;

  mutable Mutex mutex_;
  LogSettings current_ ONCELOG_GUARDED_BY(mutex_);
  ListedValues listed_;
  std::int64_t retry_ns_ = kNoDeadline;
  bool has_failed_ = false;  // the file may be renamed but not durable
};

}  // namespace oncelog
