// The public calls of tiered storage. They are here because the store owns their threads.
#include <optional>
#include <utility>

#include "oncelog/store.h"

#include "txn/engine/remote/remote_logs.h"
#include "txn/engine/shard/shard_calls.h"
#include "txn/engine/store/store_core.h"
#include "txn/engine/tiering/remote_calls.h"
#include "txn/engine/tiering/tier_state.h"

namespace oncelog {
namespace {

/// The result of a call on a log that is not tiered, which needs no bucket.
std::optional<Status> result_without_tiers(const LogCore& log,
                                           std::optional<LeaderEpoch> restart_epoch) {
  if (log.manifest_copy().stored() != nullptr) return std::nullopt;
  return restart_epoch ? Status(not_tiered_error(log)) : Status();
}

Status run_remote_call(const std::shared_ptr<LogCore>& log,
                       std::optional<LeaderEpoch> restart_epoch) {
  ONCELOG_TRY_ASSIGN(const RemoteCall call,
                     wait_for<RemoteCall>(log->route(), [&](const auto& then) {
                       RemoteCall::admit(log, restart_epoch, then);
                     }));
  const std::optional<Status> result = result_without_tiers(*log, restart_epoch);
  return result ? *result : call.run();
}

void start_remote_call(StoreCore& store, const std::shared_ptr<LogCore>& log,
                       std::optional<LeaderEpoch> restart_epoch, std::function<void(Status)> done) {
  log->route().post([log, restart_epoch,
                     reply = reply_from_any_thread(store.shard(), std::move(done))] {
    if (const std::optional<Status> result = result_without_tiers(*log, restart_epoch))
      return reply(*result);
    RemoteCall::admit(log, restart_epoch, [reply](const RemoteCall& call) { call.start(reply); });
  });
}

Status delete_unless_open(StoreCore& store, const RemoteLogId& log) {
  RemoteServices& remote = store.remote();
  ONCELOG_TRY(remote.check_usable());
  const std::shared_ptr<LogCore> open = store.find(log.name).open;
  if (open != nullptr && open->topic_id() == log.topic_id) {
    return make_error(ErrorCode::kBusy, "cannot delete the objects of a log that is open")
        .at(to_string(log.name));
  }
  Status deleted = delete_remote_objects(*remote.options().store, remote.counters(), log, nullptr,
                                         remote.stop_token());
  if (!deleted.ok()) ONCELOG_TRY(remote.check_usable());
  return deleted;
}

}  // namespace

Status Log::sync_remote() {
  return run_remote_call(core_, std::nullopt);
}

void Log::sync_remote(std::function<void(Status)> done) {
  start_remote_call(*store_, core_, std::nullopt, std::move(done));
}

Status Log::restart_from_remote(LeaderEpoch epoch) {
  return run_remote_call(core_, epoch);
}

void Log::restart_from_remote(LeaderEpoch epoch, std::function<void(Status)> done) {
  start_remote_call(*store_, core_, epoch, std::move(done));
}

Offset Log::intact_start() const {
  return core_->tiers().intact_start();
}

Status Log::load_remote(Offset offset) {
  ONCELOG_TRY(check_not_in_callback());
  return core_->tiers().load(offset);
}

void Log::load_remote(Offset offset, std::function<void(Status)> done) {
  const std::shared_ptr<StoreCore> store = store_;  // the callback may drop this handle
  const std::shared_ptr<LogCore> log = core_;
  log->tiers().load(offset, reply_from_any_thread(store->shard(), std::move(done)));
}

RemoteState Log::remote_state() const {
  const ManifestCopy& copy = core_->manifest_copy();
  return {copy.get(), copy.needs_restart(), copy.sync()->last_result()};
}

Status Store::delete_remote(const RemoteLogId& log) {
  ONCELOG_TRY(check_not_in_callback());
  return delete_unless_open(*core_, log);
}

void Store::delete_remote(const RemoteLogId& log, std::function<void(Status)> done) {
  const std::shared_ptr<StoreCore> core = core_;  // the callback may drop this store
  const Done reply = reply_from_any_thread(core->shard(), std::move(done));
  const Status started =
      core->remote().run(RemoteServices::Pool::kUploads,
                         [&store = *core, log, reply] { reply(delete_unless_open(store, log)); });
  if (!started.ok()) reply(started);
}

}  // namespace oncelog
