// Admission, scheduling and events of a log's steps.
#include "txn/engine/tiering/remote_calls.h"

#include <sstream>
#include <string>
#include <utility>

#include "txn/engine/shard/shard_calls.h"
#include "txn/engine/tiering/remote_sync.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {
namespace {

/// The words of an error that stay the same while its cause does: all but numbers, object names
/// and fields such as RequestId=ID.
std::string lasting_cause_of(const Error& error) {
  std::string cause(to_string(error.code));
  std::istringstream words(to_string(error));
  for (std::string word; words >> word;) {
    if (word.find_first_of("0123456789/=") == std::string::npos) cause += word;
  }
  return cause;
}

}  // namespace

void RemoteCall::admit(const std::shared_ptr<LogCore>& log,
                       std::optional<LeaderEpoch> restart_epoch,
                       const std::function<void(const RemoteCall&)>& then) {
  if (restart_epoch) log->gate().cancel_for(LogOperation::kRoleChange);
  log->gate().enter(LogOperation::kUpload, [log, restart_epoch, then](Admission admission) {
    then(RemoteCall(log, restart_epoch, std::move(admission)));
  });
}

RemoteCall::RemoteCall(std::shared_ptr<LogCore> log, std::optional<LeaderEpoch> restart_epoch,
                       Admission admission)
    : services_(&log->remote_services()),
      log_(std::move(log)),
      restart_epoch_(restart_epoch),
      pool_(!restart_epoch && log_->leading_epoch() ? RemoteServices::Pool::kUploads
                                                    : RemoteServices::Pool::kCalls),
      admission_(std::move(admission)) {}

void RemoteCall::report(const Status& result, const Status& previous) const {
  if (result.ok()) return;
  const ErrorCode code = result.error().code;
  if (code == ErrorCode::kBusy || code == ErrorCode::kNotOpen) return;
  if (!previous.ok() && lasting_cause_of(previous.error()) == lasting_cause_of(result.error()))
    return;
  const bool has_diverged = code == ErrorCode::kRemoteCorrupt;
  log_->notify(has_diverged ? StoreEvent::Kind::kRemoteDiverged : StoreEvent::Kind::kRemoteFailed,
               "segments are kept locally until the log is in sync with its bucket: " +
                   to_string(result.error()));
}

Result<bool> RemoteCall::step() const {
  ONCELOG_TRY(services_->check_usable());
  SyncState& sync = *log_->manifest_copy().sync();
  const std::stop_callback on_close(services_->stop_token(),
                                    [this] { admission_->stop.request_stop(); });
  ONCELOG_TRY(sync.begin_step(services_->io().has_threads()));
  RemoteSync remote(*services_, log_, admission_->stop.get_token());
  Result<bool> has_more = restart_epoch_ ? false : remote.sync();
  if (restart_epoch_) {
    if (Status restarted = remote.restart(*restart_epoch_); !restarted.ok())
      has_more = std::move(restarted).error();
  }
  const Status previous = sync.end_step(has_more.status(), services_->io().clock().monotonic_ns());
  if (!has_more.ok()) ONCELOG_TRY(services_->check_usable());
  report(has_more.status(), previous);
  return has_more;
}

Status RemoteCall::run() const {
  for (bool has_more = true; has_more;) {
    ONCELOG_TRY_ASSIGN(has_more, step());
  }
  return {};
}

void RemoteCall::start(const Done& done) const {
  const Status started = services_->run(pool_, [self = *this, done] {
    const Result<bool> has_more = self.step();
    has_more.ok() && *has_more ? self.start(done) : done(has_more.status());
  });
  if (!started.ok()) done(started);
}

void sync_if_due(LogCore& log) {
  const std::shared_ptr<SyncState>& sync = log.manifest_copy().sync();
  if (!is_sync_due(log) || !sync->schedule(log.remote_services().io().clock().monotonic_ns()))
    return;
  RemoteCall::admit(log.shared_from_this(), std::nullopt, [sync](const RemoteCall& call) {
    call.start([sync](const Status&) { sync->unschedule(); });
  });
}

Done reply_from_any_thread(Shard& control, std::function<void(Status)> callback) {
  const auto reply = std::make_shared<Done>(make_reply(control, std::move(callback)));
  return [&control, reply](const Status& status) {
    control.post([queued = std::exchange(*reply, nullptr), status] { queued(status); });
  };
}

}  // namespace oncelog
