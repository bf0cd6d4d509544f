// Reads and changes the two manifests of a log.
#include "txn/tiering/sync_step.h"

#include <algorithm>
#include <string>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/switch_record.h"
#include "txn/shard/shard_calls.h"

namespace oncelog {

SyncStep::SyncStep(RemoteServices& services, const std::shared_ptr<LogCore>& log,
                   const std::stop_token& stop)
    : services_(services),
      core_(*log),
      log_(log, nullptr),
      stop_(stop),
      bucket_(services.bucket({log->name(), log->topic_id()}, stop)) {}

/// The shard also cancels steps, so a cancelled one never changes the log.
Status SyncStep::on_shard(const std::function<void(const Done&)>& start) {
  return wait_for_status(core_.route(), [&](const Done& done) {
    if (!stop_.stop_requested()) return start(done);
    done(cancelled_error(core_.directory()));
  });
}

Status SyncStep::observe() {
  return on_shard([this](const Done& done) {
    Result<TierState> state = observe_tiers(core_);
    if (state.ok()) state_ = std::move(*state);
    done(state.status());
  });
}

Status SyncStep::read_manifest() {
  const bool is_first = stored_.version.empty();
  ONCELOG_TRY_ASSIGN(stored_, bucket_.read_manifest());
  if (stored_.version.empty())
    ONCELOG_TRY(services_.identity().check(expects_manifest(*state_.copy), stop_));
  // A node that has never used its bucket cannot tell an empty mount point from a new bucket.
  if (!stored_.version.empty() &&
      core_.manifest_copy().sync()->awaits_first_manifest.exchange(false))
    core_.manifest_copy().require_position_of(stored_.manifest);
  if (state_.mode() == TierMode::kOn && hold_of(*state_.copy) == Hold::kOwn &&
      core_.manifest_copy().sync()->switch_serial == 0)
    ONCELOG_TRY(note_switch_serial());
  return is_first && state_.is_tiered && has_open_limits(state_.limits, state_.standing)
             ? compare_limits()
             : Status();
}

/// On the shard, so that a step from before a change of the settings is cancelled first.
Status SyncStep::note_switch_serial() {
  return on_shard([this](const Done& done) {
    core_.manifest_copy().sync()->switch_serial = stored_.manifest.serial;
    done({});
  });
}

/// A replica's leader may since have published the shorter limits.
bool SyncStep::has_open_limits(const BucketLimits& limits, BucketStanding standing) const {
  return !limits.are_known() || needs_confirmation(standing) ||
         (limits.overrules() && state_.is_replica());
}

Status SyncStep::compare_limits() {
  return on_shard([this](const Done& done) {
    ManifestCopy& own = core_.manifest_copy();
    const ManifestCopy::Ptr copy = own.get();
    // A manifest that is lost or outdated may be put back with other limits.
    const bool is_current =
        copy != nullptr && (copy->segments.empty() || stored_.manifest.serial >= copy->serial);
    state_.options = core_.options();
    if (is_current && has_open_limits(own.limits(), own.standing())) {
      if (state_.is_replica() && own.standing() == BucketStanding::kUncompared) {
        own.require_position_of(stored_.manifest);
        own.sync()->awaits_first_manifest = stored_.version.empty() && state_.local.written_end > 0;
        own.set_standing(BucketStanding::kConfirmed);
      }
      std::string warning =
          own.limits().compare(stored_.manifest, *copy, state_.options, own.is_unconfirmed());
      if (!warning.empty()) core_.notify(StoreEvent::Kind::kWarning, std::move(warning));
    }
    state_.limits = own.limits();
    done({});
  });
}

Error SyncStep::diverged(const Agreement& agreement) const {
  return make_error(ErrorCode::kRemoteCorrupt, agreement.reason)
      .at(bucket_.url_of(kManifestObject));
}

Status SyncStep::check_not_fenced(LeaderEpoch epoch) const {
  if (stored_.manifest.writer_epoch <= epoch) return {};
  return make_error(ErrorCode::kFencedLeaderEpoch,
                    "the manifest was written in leader epoch " +
                        std::to_string(stored_.manifest.writer_epoch) +
                        ", but this log leads in epoch " + std::to_string(epoch) +
                        "; another leader, or a restore from the bucket, has taken over")
      .at(bucket_.url_of(kManifestObject));
}

/// Makes `manifest`, which is all or a part of the stored one, the log's copy. REQUIRES: it agrees
/// with the log.
Status SyncStep::take(const RemoteManifest& manifest, Offset start) {
  const Offset end = std::max(start, manifest.end);
  if (log_.offsets().durable_end < end) ONCELOG_TRY(log_.flush());
  const auto replace = [&](RemoteManifest& copy) -> Status {
    ONCELOG_TRY(check_not_cancelled(core_, stop_));
    if (core_.view().offsets().high_watermark < end) {
      return make_error(ErrorCode::kBusy, "the high watermark has not reached the uploaded records")
          .at(core_.directory())
          .with_offset(end);
    }
    start = std::max(start, copy.start);
    const std::int64_t serial = std::max(manifest.serial, copy.serial);
    const LeaderEpoch own_epoch = state_.is_sole ? copy.writer_epoch : kNoLeaderEpoch;
    copy = manifest;
    copy.settings = stored_.manifest.settings;
    core_.manifest_copy().pass_on_hold(stored_.manifest, copy);
    core_.manifest_copy().limits().record_in(copy, core_.options());
    copy.writer_epoch = std::max(copy.writer_epoch, own_epoch);
    // Without segments the serial number only keeps later ones from repeating earlier ones.
    if (copy.segments.empty()) copy.serial = serial;
    raise_manifest_start(copy, start);
    return {};
  };
  ONCELOG_TRY(on_shard([&](const Done& done) { core_.manifest_copy().update(replace, done); }));
  if (start <= state_.local.local_start.offset) return {};
  return on_shard([&](const Done& done) {
    core_.delete_records(
        start, [done](const Result<Offset>& now) { done(now.status()); }, stop_);
  });
}

/// Recovery drops an epoch that has no batch, and the log must not take its own for a successor's.
Status SyncStep::remember_epoch(LeaderEpoch epoch) {
  const auto remember = [epoch](RemoteManifest& copy) {
    copy.writer_epoch = epoch;
    return Status();
  };
  return on_shard([&](const Done& done) { core_.manifest_copy().update(remember, done); });
}

/// A write can succeed although it fails, and the reverse, so the next read decides.
Status SyncStep::publish(RemoteManifest next) {
  const RemoteManifest& last = stored_.manifest;
  ONCELOG_ASSERT(next.log == last.log && next.start <= next.end);
  ONCELOG_ASSERT(next.serial >= last.serial && next.writer_epoch >= last.writer_epoch);
  ONCELOG_ASSERT(state_.is_tiered || is_switch_record(next)
                     ? next.start >= last.start && next.end >= last.end
                     : next.segments.empty());
  if (stored_.version.empty()) ONCELOG_TRY(services_.identity().adopt(stop_));
  if (state_.is_sole && state_.is_tiered && next.writer_epoch > stored_.manifest.writer_epoch)
    ONCELOG_TRY(remember_epoch(next.writer_epoch));
  ++next.serial;
  Status written = bucket_.write_manifest(next, stored_.version);
  ONCELOG_TRY(read_manifest());
  if (stored_.manifest == next) return {};
  ONCELOG_TRY(check_not_fenced(next.writer_epoch));
  if (stored_.manifest.serial >= next.serial) {
    return make_error(ErrorCode::kBusy, "another write has changed the manifest; retry")
        .at(bucket_.url_of(kManifestObject));
  }
  ONCELOG_TRY(std::move(written));
  return make_error(ErrorCode::kRemoteUnavailable,
                    "the bucket acknowledged a write of the manifest, but does not return it")
      .at(bucket_.url_of(kManifestObject));
}

}  // namespace oncelog
