// Warns of cleanup settings that a store does not act on by itself, or that replace safer ones.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <set>
#include <string>

#include "oncelog/log_options.h"
#include "oncelog/store.h"
#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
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

  /// A setting without effect is reported once per store, for the first log that it concerns.
  void check(const TopicPartition& name, const LogOptions& before, const LogOptions& log);

 private:
  /// Warns once for each topic and pair of values.
  void check_size_limit(const TopicPartition& name, const LogOptions& log) ONCELOG_EXCLUDES(mutex_);

  const StoreOptions& options_;
  const EventSink& events_;
  std::atomic<bool> warned_of_retention_{false};
  std::atomic<bool> warned_of_compaction_{false};
  Mutex mutex_;
  std::set<std::string> reported_size_limits_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
