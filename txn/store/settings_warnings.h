// Warns of cleanup settings that replace safer ones, or that have less effect than they suggest.
//
// THREADS  any thread.
#pragma once

#include <set>
#include <string>

#include "oncelog/log_options.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
#include "txn/log/settings/settings_rules.h"
#include "txn/store/event_sink.h"

namespace oncelog {

/// Warns if `given` lets retention or compaction remove records that `stored` keeps.
void warn_of_shorter_retention(const EventSink& events, const TopicPartition& name,
                               const LogOptions& stored, const LogOptions& given);

class SettingsWarnings {
 public:
  /// Borrows both arguments.
  SettingsWarnings(const StoreOptions& options, const EventSink& events)
      : options_(options), events_(events) {}

  void check(const TopicPartition& name, const LogOptions& before, const LogOptions& log,
             SettingsUser user);

 private:
  /// Warns once for each topic and pair of values.
  void check_size_limit(const TopicPartition& name, const LogOptions& log) ONCELOG_EXCLUDES(mutex_);

  const StoreOptions& options_;
  const EventSink& events_;
  Mutex mutex_;
  std::set<std::string> reported_size_limits_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
