// The phase of a log, and what it allows.
//
//   kOpen      -> kReloading                       truncation, move, or a recoverable write error
//   kReloading -> kOpen | kFailed [-> kSuspended]  the reload ended
//   kSuspended -> kReloading                       another attempt
//   kOpen      -> kClosing -> kClosed
//   any        -> kFailed  -> kClosed              a fatal error, or the log is abandoned
//
// THREADS  the shard's driver, except where marked.
#pragma once

#include <atomic>
#include <functional>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "txn/log/state/hot_state.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class LogLifecycle {
 public:
  /// `reload` starts a reload to the acknowledged end.
  LogLifecycle(HotState& hot, const LogMetadata& metadata, std::function<void()> reload)
      : hot_(hot), metadata_(metadata), reload_(std::move(reload)) {}

  // ---- any thread
  bool has_failed() const { return has_failed_; }
  /// Closed or abandoned, with nothing left to do.
  bool has_ended() const { return ended_; }

  // ---- driver
  bool is(LogPhase phase) const { return hot_.phase == phase; }
  bool is_open() const { return hot_.is_open(); }
  /// REQUIRES: the diagram above allows it.
  void transition(LogPhase next);
  /// Enters kFailed. Calls return `why` from now on.
  void fail(const Error& why);
  /// The failure lasts until the log is reopened.
  void latch_failure() { has_failed_ = true; }
  const Error& failure() const { return failure_; }
  bool read_only() const { return hot_.is_read_only; }
  void set_read_only(bool read_only) { hot_.is_read_only = read_only; }
  /// A tiered log refuses appends, but not truncations, while it may lack uploaded records.
  void set_needs_restart(bool needs_restart) { hot_.needs_restart = needs_restart; }

  /// Succeeds if the log can serve a call now or after a reload.
  Status check_open() const;
  /// As `check_open`, and kDamaged for a read-only log.
  Status check_writable() const;
  /// As `check_writable`, and kRemoteUnavailable for a log that needs a restart.
  Status check_appendable() const;

  /// Enters kReloading, and asks the gate for a reload.
  void start_reload();
  void set_appends_wait(bool appends_wait) { hot_.appends_wait = appends_wait; }

  /// True from `begin_close` to `end_close`.
  bool is_closing() const { return !closers_.empty(); }
  /// Also adds further callers to a close in progress.
  void begin_close(Done done) { closers_.push_back(std::move(done)); }
  /// Marks the log as ended, and returns `status` to all callers of close. REQUIRES: kClosed.
  void end_close(const Status& status);

 private:
  HotState& hot_;
  const LogMetadata& metadata_;
  const std::function<void()> reload_;
  Error failure_;
  std::vector<Done> closers_;
  std::atomic<bool> ended_{false};
  std::atomic<bool> has_failed_{false};
};

}  // namespace oncelog
