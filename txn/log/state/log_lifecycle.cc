// Log lifecycle: transitions and checks.
#include "txn/log/state/log_lifecycle.h"

#include "storage/base/assert.h"

namespace oncelog {
namespace {

bool is_allowed(LogPhase from, LogPhase to) {
  switch (to) {
    case LogPhase::kOpen:
      return from == LogPhase::kClosed || from == LogPhase::kReloading;
    case LogPhase::kReloading:
      return from == LogPhase::kOpen || from == LogPhase::kReloading ||
             from == LogPhase::kSuspended;
    case LogPhase::kSuspended:
      return from == LogPhase::kFailed;
    case LogPhase::kClosing:
      return from == LogPhase::kOpen;
    case LogPhase::kFailed:
      return from != LogPhase::kClosed;
    case LogPhase::kClosed:
      break;
  }
  return true;
}

}  // namespace

void LogLifecycle::transition(LogPhase next) {
  ONCELOG_ASSERT(is_allowed(hot_.phase, next));
  hot_.phase = next;
}

void LogLifecycle::fail(const Error& why) {
  transition(LogPhase::kFailed);
  failure_ = why;
}

Status LogLifecycle::check_open() const {
  switch (hot_.phase) {
    case LogPhase::kOpen:
    case LogPhase::kReloading:
    case LogPhase::kSuspended:
      return {};
    case LogPhase::kFailed:
      return failure();
    case LogPhase::kClosing:
    case LogPhase::kClosed:
      break;
  }
  return make_error(ErrorCode::kNotOpen, "the log is closed").at(metadata_.directory());
}

Status LogLifecycle::check_writable() const {
  if (Status open = check_open(); !open.ok() || !hot_.is_read_only) return open;
  return make_error(ErrorCode::kDamaged, "the log is open read-only because it is corrupt")
      .at(metadata_.directory());
}

Status LogLifecycle::check_appendable() const {
  if (Status writable = check_writable(); !writable.ok() || !hot_.needs_restart) return writable;
  return make_error(ErrorCode::kRemoteUnavailable,
                    "the log may lack records that its bucket has, and accepts no changes until it "
                    "continues the bucket's history; the event remote_failed or remote_diverged "
                    "has the cause")
      .at(metadata_.directory());
}

void LogLifecycle::start_reload() {
  transition(LogPhase::kReloading);
  reload_();
}

void LogLifecycle::end_close(const Status& status) {
  ONCELOG_ASSERT(is(LogPhase::kClosed));
  ended_ = true;
  for (const Done& closer : std::exchange(closers_, {}))
    closer(status);
}

}  // namespace oncelog
