// Detects a log that completes no write and returns no error either.
//
// THREADS  under the lock in context.h.
#pragma once

#include <cstdint>
#include <memory>

#include "oncelog/log.h"

namespace oncelog::tools::broker {

struct ReplicationContext;

/// A log is stalled once a wait for it has lasted for replica.lag.time.max.ms, which is also how
/// long a follower's disk may hold up a partition.
class StallWatch : public std::enable_shared_from_this<StallWatch> {
 public:
  StallWatch(std::shared_ptr<ReplicationContext> context, std::shared_ptr<Log> log);

  /// Periodically waits for the appends that the log has accepted, from whatever source.
  /// REQUIRES: the log leads in `epoch`.
  void probe(LeaderEpoch epoch);
  /// `is_waiting`: the caller waits for an operation of its own. Logs a `disk_stalled` event.
  void tick(bool is_waiting);
  bool is_stalled() const { return waited_ms_ >= timeout_ms_; }

 private:
  const std::shared_ptr<ReplicationContext> context_;
  const std::shared_ptr<Log> log_;
  const std::int64_t timeout_ms_;
  std::int64_t tick_ms_;
  std::int64_t probe_ms_;
  std::int64_t waited_ms_ = 0;
  bool is_probing_ = false;
};

}  // namespace oncelog::tools::broker
