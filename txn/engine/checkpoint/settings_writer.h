// Stores the settings of an open log.
//
// THREADS  the shard's driver.
#pragma once

#include <string>

#include "oncelog/log_options.h"
#include "oncelog/result.h"

#include "txn/engine/state/log_context.h"
#include "txn/engine/state/log_tasks.h"

namespace oncelog {

/// The warning for settings that take effect although they could not be stored.
std::string describe_unstored_settings(const Error& cause);

class SettingsWriter {
 public:
  explicit SettingsWriter(const LogContext& log);

  /// Returns when the settings are durable. On a full disk it warns and succeeds, because a
  /// shorter retention is how space is freed, unless they turn tiered storage on or off. A
  /// read-only log stores nothing.
  Task<Status> save(const LogOptions& options, bool changes_tiering);
  /// Reads the file. False after an error.
  Task<bool> are_stored_as_tiered();

 private:
  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;

  bool has_failed_ = false;  // the file may be renamed but not durable
};

}  // namespace oncelog
