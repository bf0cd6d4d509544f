// The state of a log that every append consults: its phase, and the options that apply to a batch.
//
// With thousands of logs, a log has left the CPU's cache by its next append, and each cache line
// costs a load from memory. A value belongs here if a plain append would otherwise load a line for
// it alone. The part that is named above a value writes it, and the append path reads it directly.
// Parts that an append uses throughout keep their own state; `LogCore::prefetch` lists them.
//
// THREADS  the shard's driver, except where marked.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/cache_line.h"
#include "storage/base/thread_annotations.h"
#include "storage/format/batch_validator.h"
#include "txn/log/settings/settings_rules.h"

namespace oncelog {

/// Deadlines are times of the monotonic clock, or one of these.
inline constexpr std::int64_t kNextTick = std::numeric_limits<std::int64_t>::min();
inline constexpr std::int64_t kNoDeadline = std::numeric_limits<std::int64_t>::max();

enum class LogPhase : std::uint8_t { kOpen, kReloading, kSuspended, kClosing, kClosed, kFailed };

struct alignas(kCacheLineBytes) HotState {
  // LogMetadata, for the thread that calls `append`.
  mutable Mutex validation_mutex;
  ValidationRules validation ONCELOG_GUARDED_BY(validation_mutex);
  bool is_internal_topic = false;  ///< constant

  // LogMetadata, from the options and the leader epochs.
  bool is_durable = true;
  bool shows_only_durable = true;  ///< Visibility::kDurable
  LeaderEpoch latest_epoch = kNoLeaderEpoch;
  RollRules roll;
  std::int64_t index_interval_bytes = 0;
  std::int64_t flush_messages = 0;

  // LogLifecycle.
  LogPhase phase = LogPhase::kClosed;
  bool is_read_only = false;
  bool needs_restart = false;
  bool appends_wait = false;  ///< at the gate

  // LogTasks and LogTimer.
  bool is_linked = false;
  std::int64_t timer_due_ns = kNoDeadline;
  std::vector<std::function<void()>> idle_waiters;

  bool is_open() const { return phase == LogPhase::kOpen; }
  /// Whether an append may skip the gate.
  bool is_clear() const { return is_open() && !appends_wait; }
  bool is_writable_now() const { return is_open() && !is_read_only && !needs_restart; }
};

}  // namespace oncelog
