// The public calls of tiered storage.
#include <algorithm>
#include <optional>
#include <utility>

#include "oncelog/bucket_history.h"
#include "oncelog/bucket_ownership.h"
#include "oncelog/store.h"

#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/remote_logs.h"
#include "txn/shard/shard_calls.h"
#include "txn/store/store_core.h"
#include "txn/tiering/remote_calls.h"
#include "txn/tiering/retention_check.h"
#include "txn/tiering/tier_state.h"

namespace oncelog {
namespace {

/// The result of a call on a log that is not tiered, which needs no bucket.
std::optional<Status> result_without_tiers(const LogCore& log,
                                           std::optional<LeaderEpoch> restart_epoch) {
  if (log.manifest_copy().stored() != nullptr) return std::nullopt;
  if (!restart_epoch && may_inherit_objects(log)) return std::nullopt;
  return restart_epoch ? Status(not_tiered_error(log)) : Status();
}

Status run_remote_call(const std::shared_ptr<LogCore>& log,
                       std::optional<LeaderEpoch> restart_epoch) {
  ONCELOG_TRY_ASSIGN(const RemoteCall call, RemoteCall::wait_for_admission(log, restart_epoch));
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

Status delete_unless_open(StoreCore& store, const RemoteLogId& log,
                          const std::optional<RemoteOwner>& owner) {
  RemoteServices& remote = store.remote();
  ONCELOG_TRY(remote.check_usable());
  const std::shared_ptr<LogCore> open = store.find(log.name).open;
  if (open != nullptr && open->topic_id() == log.topic_id) {
    return make_error(ErrorCode::kBusy, "cannot delete the objects of a log that is open")
        .at(to_string(log.name));
  }
  ONCELOG_TRY(remote.bucket_run().admit_change());  // saves the reads of each attempt
  Status deleted = delete_remote_objects(remote, log, owner);
  if (!deleted.ok()) ONCELOG_TRY(remote.check_usable());
  return deleted;
}

Status check_before_heartbeat(StoreCore& store) {
  const auto is_replaced = [](const std::shared_ptr<LogCore>& log) {
    const Status last = log->manifest_copy().sync()->last_result();
    return log->manifest_copy().awaits_bucket() && !last.ok() &&
           last.error().code == ErrorCode::kFencedLeaderEpoch;
  };
  if (const auto logs = store.tiered_logs();
      !logs.empty() && std::ranges::all_of(logs, is_replaced))
    return make_error(ErrorCode::kFencedLeaderEpoch, "another node has taken over all tiered logs");
  return store.remote().identity().check(false, store.remote().stop_token());
}

Status renew_heartbeat(StoreCore& store, const RemoteHeartbeat& heartbeat) {
  RemoteServices& remote = store.remote();
  const Result<bool> must_sync = remote.bucket_run().renew(
      heartbeat, [&store] { return check_before_heartbeat(store); }, remote.stop_token());
  if (!must_sync.ok()) ONCELOG_TRY(remote.check_usable());
  if (!must_sync.ok() || !*must_sync) return must_sync.status();
  // Another writer may be a restore, which an idle log would not notice before its next upload.
  for (const std::shared_ptr<LogCore>& log : store.tiered_logs()) {
    if (log->options().effective_visibility() == Visibility::kEmbedder) continue;
    log->manifest_copy().sync()->invalidate();
    log->route().post([log] { sync_if_due(*log); });
  }
  return {};
}

void start_on_pool(StoreCore& store, RemoteServices::Pool pool,
                   const std::function<Status(StoreCore&)>& call,
                   std::function<void(Status)> done) {
  const auto alive = store.shared_from_this();  // the callback may drop this store
  const Done reply = reply_from_any_thread(store.shard(), std::move(done));
  const Status started = store.remote().run(pool, [&store, call, reply] { reply(call(store)); });
  if (!started.ok()) reply(started);
}

}  // namespace

std::vector<std::shared_ptr<LogCore>> StoreCore::tiered_logs() const {
  std::vector<std::shared_ptr<LogCore>> logs = registry_.cores();
  std::erase_if(
      logs, [](const auto& log) { return log->is_closed() || !log->manifest_copy().is_tiered(); });
  return logs;
}

BucketIdentity::Sources StoreCore::identity_sources() const {
  const auto online_data_dirs = [this] {
    std::vector<std::string> paths;
    for (const std::unique_ptr<DataDir>& data_dir : directories_.data_dirs()) {
      if (data_dir->failure().ok()) paths.push_back(data_dir->path());
    }
    return paths;
  };
  const auto logs_with_manifests = [this] {
    std::vector<RemoteLogId> ids;
    for (const std::shared_ptr<LogCore>& log : tiered_logs()) {
      const ManifestCopy::Ptr copy = log->manifest_copy().get();
      if (copy != nullptr && expects_manifest(*copy)) ids.push_back(copy->log);
    }
    return ids;
  };
  return {online_data_dirs, logs_with_manifests};
}

Result<std::size_t> Log::apply_retention() {
  return run_retention(core_);
}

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

void Log::pause_uploads(bool is_paused) {
  core_->manifest_copy().set_paused(is_paused);
}

void Log::set_tiering_consent(const TieringConsent& consent) {
  core_->manifest_copy().sync()->set_consent(consent);
}

RemoteState Log::remote_state() const {
  const ManifestCopy& copy = core_->manifest_copy();
  Status last_sync = copy.check_not_switching();
  if (last_sync.ok()) last_sync = copy.sync()->last_result();
  return {
      copy.get(), copy.needs_restart(), std::move(last_sync), copy.awaits_bucket(),
      copy.mode() == TierMode::kDeleting || copy.is_held() ? copy.sync()->switch_serial.load() : 0};
}

/// A follower also copies the manifest of a restore, so the epoch of its copy gives it no claim.
RemoteOwner Log::remote_owner() const {
  const ManifestCopy::Ptr copy = core_->manifest_copy().stored();
  RemoteOwner owner{leader_epoch(), copy != nullptr && copy->serial > 0};
  if (copy == nullptr || options().effective_visibility() == Visibility::kEmbedder) return owner;
  owner.epoch = std::max(owner.epoch, copy->writer_epoch);
  if (core_->manifest_copy().is_unconfirmed()) owner.epoch = kNoLeaderEpoch - 1;
  return owner;
}

Status Store::delete_remote(const RemoteLogId& log, const std::optional<RemoteOwner>& owner) {
  ONCELOG_TRY(check_not_in_callback());
  return delete_unless_open(*core_, log, owner);
}

void Store::delete_remote(const RemoteLogId& log, std::function<void(Status)> done,
                          const std::optional<RemoteOwner>& owner) {
  const auto call = [log, owner](StoreCore& store) {
    return delete_unless_open(store, log, owner);
  };
  start_on_pool(*core_, RemoteServices::Pool::kDeletions, call, std::move(done));
}

void Store::renew_remote_heartbeat(const RemoteHeartbeat& heartbeat,
                                   std::function<void(Status)> done) {
  const auto call = [heartbeat](StoreCore& store) { return renew_heartbeat(store, heartbeat); };
  start_on_pool(*core_, RemoteServices::Pool::kHeartbeat, call, std::move(done));
}

void require_bucket_ownership(Store& store, std::string_view member) {
  StoreCore::of(store)->remote().bucket_run().require_ownership(member);
}

BucketHistory bucket_history(const Store& store, const TopicPartition& name) {
  const std::shared_ptr<LogCore> log = StoreCore::of(store)->find(name).open;
  return log != nullptr ? log->manifest_copy().sync()->history.load() : BucketHistory::kUnknown;
}

BucketOwnership bucket_ownership(const Store& store) {
  return StoreCore::of(store)->remote().bucket_run().ownership();
}

}  // namespace oncelog
