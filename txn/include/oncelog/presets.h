// Options for common kinds of programs. Change any field of the result before passing it on.
//
// STABILITY  stable
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "oncelog/store.h"

namespace oncelog {

/// The store options for a broker, or any program with many busy logs: the shared journal, and
/// retention, compaction and producer expiry at Kafka's intervals. Retention then deletes records
/// after seven days, unless a log sets retention.ms.
inline StoreOptions broker_preset(std::vector<std::string> data_dirs) {
  StoreOptions options;
  options.data_dirs = std::move(data_dirs);
  options.commit = CommitStrategy::kSharedJournal;
  options.retention_interval_ms = 300'000;
  options.producer_expiry_interval_ms = 600'000;
  options.compaction_interval_ms = 15'000;
  return options;
}

/// The store options of `Backend::open_at`: the shared journal, only the retention and compaction
/// that a topic names, and a listener that prints warnings and errors to standard error.
StoreOptions application_preset(std::string path);

}  // namespace oncelog
