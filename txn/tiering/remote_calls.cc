// Admission, scheduling and events of a log's steps.
#include "txn/tiering/remote_calls.h"

#include <string>
#include <utility>

#include "storage/base/lasting_cause.h"
#include "txn/shard/shard_calls.h"
#include "txn/tiering/remote_sync.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {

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

Result<RemoteCall> RemoteCall::wait_for_admission(const std::shared_ptr<LogCore>& log,
                                                  std::optional<LeaderEpoch> restart_epoch) {
  return wait_for<RemoteCall>(log->route(),
                              [&](const auto& then) { admit(log, restart_epoch, then); });
}

Status RemoteCall::compare(const std::shared_ptr<LogCore>& log) {
  ONCELOG_TRY_ASSIGN(RemoteCall call, wait_for_admission(log, std::nullopt));
  call.only_compares_ = true;
  return call.run();
}

void RemoteCall::report(const Status& result, const Status& previous) const {
  if (result.ok()) return;
  const ErrorCode code = result.error().code;
  if (code == ErrorCode::kBusy || code == ErrorCode::kNotOpen) return;
  if (!previous.ok() && lasting_cause_of(previous.error()) == lasting_cause_of(result.error()))
    return;
  const bool refuses_appends = log_->manifest_copy().awaits_bucket() &&
                               log_->options().effective_visibility() != Visibility::kEmbedder;
  const bool has_diverged = code == ErrorCode::kRemoteCorrupt;
  log_->notify(has_diverged ? StoreEvent::Kind::kRemoteDiverged : StoreEvent::Kind::kRemoteFailed,
               (refuses_appends ? "appends are refused" : "segments are kept locally") +
                   std::string(code == ErrorCode::kFencedLeaderEpoch
                                   ? ": "
                                   : " until the log is in sync with its bucket: ") +
                   to_string(result.error()));
}

Result<bool> RemoteCall::step(Garbage& garbage, bool awaits_deletions) const {
  ONCELOG_TRY(services_->check_usable());
  SyncState& sync = *log_->manifest_copy().sync();
  const std::stop_callback on_close(services_->stop_token(),
                                    [this] { admission_->stop.request_stop(); });
  ONCELOG_TRY(sync.begin_step(services_->io().has_threads()));
  if (awaits_deletions && sync.is_deleting) sync.needs_sweep = true;
  SyncStep shared(*services_, log_, admission_->stop.get_token());
  RemoteSync remote(shared);
  const auto run_step = [&]() -> Result<bool> {
    if (!restart_epoch_ && !only_compares_) return remote.sync_and_audit();
    StaleLog stale(shared);
    ONCELOG_TRY(restart_epoch_ ? stale.restart(*restart_epoch_) : stale.compare());
    return false;
  };
  Result<bool> has_more = run_step();
  if (!has_more.ok()) {  // another replica's deletion only calls for a step on the new manifest
    Result<bool> is_outdated =
        shared.bucket().is_deleted_since(shared.stored().manifest, has_more.error());
    if (!is_outdated.ok() || *is_outdated) has_more = std::move(is_outdated);
  }
  garbage = remote.take_garbage();
  const Status previous = sync.end_step(has_more.status(), services_->io().clock().monotonic_ns());
  if (!has_more.ok()) ONCELOG_TRY(services_->check_usable());
  report(has_more.status(), previous);
  return has_more;
}

/// Returns the result of the step, or else the error of the deletion.
Result<bool> RemoteCall::delete_garbage(const Garbage& garbage, Result<bool> has_more) const {
  if (garbage.empty()) return has_more;
  const std::stop_callback on_close(services_->stop_token(),
                                    [this] { admission_->stop.request_stop(); });
  const Bucket bucket =
      services_->bucket({log_->name(), log_->topic_id()}, admission_->stop.get_token());
  Status removed = bucket.remove_all(garbage);
  if (removed.ok() && std::exchange(deleted_, garbage) == garbage) {
    removed = make_error(ErrorCode::kRemoteUnavailable,
                         "the bucket acknowledged a deletion, but still lists the object")
                  .at(bucket.url_of(garbage.front()));
  }
  SyncState& sync = *log_->manifest_copy().sync();
  if (removed.ok()) {
    sync.has_failed_deletion = false;
    return has_more;
  }
  sync.needs_sweep = true;
  sync.invalidate();
  ONCELOG_TRY(services_->check_usable());
  if (removed.error().code != ErrorCode::kBusy && !sync.has_failed_deletion.exchange(true))
    log_->notify(StoreEvent::Kind::kRemoteFailed,
                 "cannot delete objects: " + to_string(removed.error()));
  ONCELOG_TRY(has_more.status());
  return removed.error();
}

void RemoteCall::delete_in_background(Garbage garbage) const {
  const std::shared_ptr<SyncState>& sync = log_->manifest_copy().sync();
  if (!sync->is_deleting.exchange(true)) {
    auto remove = [self = *this, sync, garbage = std::move(garbage)] {
      static_cast<void>(self.delete_garbage(garbage, false));
      sync->is_deleting = false;
    };
    if (services_->run(RemoteServices::Pool::kDeletions, std::move(remove)).ok()) return;
    sync->is_deleting = false;
  }
  sync->needs_sweep = true;
  sync->invalidate();
}

Status RemoteCall::run() const {
  for (bool has_more = true; has_more;) {
    Garbage garbage;
    const Result<bool> stepped = step(garbage, true);
    ONCELOG_TRY_ASSIGN(has_more, delete_garbage(garbage, stepped));
  }
  return {};
}

void RemoteCall::start(const Done& done) const {
  const Status started = services_->run(pool_, [self = *this, done] {
    Garbage garbage;
    const Result<bool> stepped = self.step(garbage, true);
    const auto finish = [self, done, garbage, stepped] {
      const Result<bool> has_more = self.delete_garbage(garbage, stepped);
      has_more.ok() && *has_more ? self.start(done) : done(has_more.status());
    };
    if (garbage.empty() || !self.services_->run(RemoteServices::Pool::kDeletions, finish).ok())
      finish();
  });
  if (!started.ok()) done(started);
}

void RemoteCall::start_periodic(const Done& done) const {
  const Status started = services_->run(pool_, [self = *this, done] {
    Garbage garbage;
    const Result<bool> has_more = self.step(garbage, false);
    if (!garbage.empty()) self.delete_in_background(std::move(garbage));
    // After tiered storage was turned off, the next step would only find the same garbage.
    const bool continues = has_more.ok() && *has_more && self.log_->manifest_copy().is_tiered();
    continues ? self.start_periodic(done) : done(has_more.status());
  });
  if (!started.ok()) done(started);
}

void sync_if_due(LogCore& log) {
  const std::shared_ptr<SyncState>& sync = log.manifest_copy().sync();
  if (!is_sync_due(log) || !sync->schedule(log.remote_services().io().clock().monotonic_ns()))
    return;
  RemoteCall::admit(log.shared_from_this(), std::nullopt, [sync](const RemoteCall& call) {
    call.start_periodic([sync](const Status&) { sync->unschedule(); });
  });
}

Done reply_from_any_thread(Shard& control, std::function<void(Status)> callback) {
  const auto reply = std::make_shared<Done>(make_reply(control, std::move(callback)));
  return [&control, reply](const Status& status) {
    control.post([queued = std::exchange(*reply, nullptr), status] { queued(status); });
  };
}

}  // namespace oncelog
