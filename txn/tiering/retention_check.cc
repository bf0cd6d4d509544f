// Neither the shard nor any operation of the log waits for a check.
#include "txn/tiering/retention_check.h"

#include <algorithm>
#include <functional>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

#include "txn/log/remote/switch_record.h"
#include "txn/shard/shard_calls.h"
#include "txn/tiering/object_listing.h"
#include "txn/tiering/segment_uploader.h"
#include "txn/tiering/sync_step.h"

namespace oncelog {
namespace {

constexpr std::int64_t kRetentionWaitMs = 5000;
/// So that a program with many logs does not wait that long for each.
constexpr std::int64_t kRetentionOutageWaitMs = 100;

/// A contradiction or a missing object only keeps the segments. `Log::sync_remote` handles those.
Status confirm_expired_objects(SyncStep& step) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  const Offset local_start = state.local.local_start.offset;
  if (std::min(state.expired_end, manifest.end) <= local_start || is_switch_record(manifest))
    return {};
  if (state.leader_epoch && !step.check_not_fenced(*state.leader_epoch).ok()) return {};
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(step.core(), state, step.stored(), step.bucket()));
  const bool lags = !state.leader_epoch && agreement.kind == Agreement::Kind::kLogIsShort;
  if (agreement.kind != Agreement::Kind::kAgrees && !lags) return {};
  ONCELOG_TRY_ASSIGN(const ObjectListing listing,
                     ObjectListing::read(step.bucket(), manifest, local_start));
  const RemoteSegment* const lost = listing.first_incomplete(manifest, local_start);
  return step.on_shard([&](const Done& done) {
    step.core().manifest_copy().sync()->audited_end =
        std::min(state.expired_end, lost != nullptr ? lost->base_offset : manifest.end);
    done({});
  });
}

/// Segments can come from Kafka, a repair or a crash without their snapshots.
Status rebuild_missing_snapshot(SyncStep& step) {
  LogCore& log = step.core();
  Offset offset = kNoOffset;
  ONCELOG_TRY(step.on_shard([&](const Done& done) {
    offset = log.retention().missing_snapshot();
    done({});
  }));
  if (offset == kNoOffset) return {};
  ONCELOG_TRY(step.observe());
  const TierState& state = step.state();
  if (offset <= state.local.local_start.offset) return {};
  SegmentUploader builder(step.services(), log, state, step.bucket(), step.stop());
  ONCELOG_TRY_ASSIGN(std::vector<std::byte> bytes,
                     builder.snapshot_after(state.list->floor(offset - 1), offset));
  return step.on_shard([&](const Done& done) {
    log.save_snapshot(offset, std::move(bytes), state.list, step.stop(), done);
  });
}

Status read_bucket_for_retention(const std::shared_ptr<LogCore>& log) {
  RemoteServices& services = log->remote_services();
  ONCELOG_TRY(services.check_usable());
  ONCELOG_TRY_ASSIGN(const Admission admission, log->wait_for_admission(LogOperation::kUpload));
  const std::stop_callback on_close(services.stop_token(),
                                    [&admission] { admission->stop.request_stop(); });
  SyncStep step(services, log, admission->stop.get_token());
  ONCELOG_TRY(step.observe());
  if (!step.state().is_tiered) return {};
  ONCELOG_TRY(step.read_manifest());
  ONCELOG_TRY(confirm_expired_objects(step));
  return rebuild_missing_snapshot(step);
}

/// Reports the first of consecutive failures, unless a sync has reported its own.
void report_retention_check(const LogCore& log, const Status& result) {
  if (!result.ok() &&
      (result.error().code == ErrorCode::kBusy || result.error().code == ErrorCode::kNotOpen))
    return;
  SyncState& sync = *log.manifest_copy().sync();
  if (sync.has_failed_check.exchange(!result.ok()) || result.ok() || !sync.last_result().ok())
    return;
  log.notify(StoreEvent::Kind::kRemoteFailed,
             "retention keeps the expired segments: " + to_string(result.error()));
}

/// Does nothing if the log has a check already. `then` runs on the store's thread.
void start_retention_check(const std::shared_ptr<LogCore>& log, const std::function<void()>& then) {
  SyncState& sync = *log->manifest_copy().sync();
  if (!sync.begin_check()) return;
  const Status started = log->remote_services().run(RemoteServices::Pool::kCalls, [log, then] {
    report_retention_check(*log, read_bucket_for_retention(log));
    log->manifest_copy().sync()->end_check();
    then();
  });
  if (started.ok()) return;
  sync.end_check();
  report_retention_check(*log, started);
}

/// Calls `then`, which may be empty, after a pass that has succeeded.
void start_retention_pass(LogCore& log, const std::function<void()>& then) {
  log.background().start(BackgroundTask::kRetention, [&](const Done& done) {
    log.apply_retention([done, then](const Result<std::size_t>& deleted) {
      done(deleted.status());
      if (deleted.ok() && then) then();
    });
  });
}

}  // namespace

bool check_for_retention(const std::shared_ptr<LogCore>& log, std::int64_t wait_ms) {
  if (!log->manifest_copy().is_tiered()) return false;
  const Result<bool> is_needed =
      run_and_wait<bool>(log->route(), [&] { return log->retention().needs_check(); });
  if (!is_needed.ok() || !*is_needed) return false;
  RemoteServices& services = log->remote_services();
  if (!services.io().has_threads()) {  // a started check would wait for the next poll
    report_retention_check(*log, read_bucket_for_retention(log));
    return true;
  }
  if (services.has_outage()) wait_ms = std::min(wait_ms, kRetentionOutageWaitMs);
  start_retention_check(log, [] {});
  if (log->manifest_copy().sync()->await_check(wait_ms) || wait_ms < kRetentionWaitMs) return true;
  services.note_outage();
  report_retention_check(
      *log, make_error(ErrorCode::kRemoteUnavailable, "the bucket did not confirm them within " +
                                                          std::to_string(wait_ms) + " ms"));
  return true;
}

Result<std::size_t> run_retention(const std::shared_ptr<LogCore>& log) {
  const auto pass = [&log] {
    return wait_for<std::size_t>(
        log->route(), [&](Retention::SegmentsDone done) { log->apply_retention(std::move(done)); });
  };
  ONCELOG_TRY_ASSIGN(const std::size_t first, pass());
  if (!check_for_retention(log, kRetentionWaitMs)) return first;
  ONCELOG_TRY_ASSIGN(const std::size_t second, pass());
  return first + second;
}

void start_retention(LogCore& log) {
  start_retention_pass(log, [core = log.shared_from_this()] {
    if (!core->route().is_here() || !core->retention().needs_check()) return;
    // Periodic syncs retry with a backoff, and confirm the objects too.
    if (core->remote_services().options().interval_ms > 0 &&
        !core->manifest_copy().sync()->last_result().ok())
      return;
    start_retention_check(
        core, [core] { core->route().post([core] { start_retention_pass(*core, nullptr); }); });
  });
}

}  // namespace oncelog
