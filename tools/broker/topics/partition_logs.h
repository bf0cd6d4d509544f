// Opens and configures the logs of partitions, for a single node and for a member of a cluster.
//
// A log stays tiered, or local, if the store refuses to change that; see `tiering_fallback`.
// THREADS  the functions block. `SettingsRetry` belongs to its loop.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "oncelog/log_settings.h"
#include "oncelog/store.h"

#include "tools/broker/net/loop.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {

/// Each returns one outcome per log, in order.
std::vector<OpenOutcome> open_partition_logs(Store& store, const std::vector<LogWithOrigin>& logs);
std::vector<OpenOutcome> create_partition_logs(Store& store,
                                               const std::vector<LogWithOrigin>& logs);
/// Whether an open failed on the intact file of a later release, which stops the broker's start.
bool needs_later_release(const Error& error);

using WantedSettings = std::vector<std::pair<std::shared_ptr<Log>, LogSettings>>;
using SettingsFailures = std::map<TopicPartition, Error>;

/// The logs share their flushes. Failures are also logged. A log that has closed is no failure,
/// because it gets its settings when it is opened.
SettingsFailures configure_partition_logs(WantedSettings wanted);

/// Repeats the changes of settings that have failed.
class SettingsRetry {
 public:
  using Repeat = std::function<void(std::set<TopicPartition>)>;

  SettingsRetry(Loop& loop, Repeat repeat) : repeat_(std::move(repeat)), timer_(loop) {}

  /// Schedules those whose cause may pass.
  void add(const SettingsFailures& failures);
  /// Calls `repeat` in a few seconds, even if no log waits for it.
  void schedule();
  bool contains(const TopicPartition& name) const { return waiting_.contains(name); }
  void cancel() { timer_.cancel(); }

 private:
  const Repeat repeat_;
  std::set<TopicPartition> waiting_;
  ScopedTimer timer_;
};

}  // namespace oncelog::tools::broker
