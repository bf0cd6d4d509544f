// The order of a step: read the manifest, compare, copy it, and on the leader claim and upload.
// Last, a listing shows which objects are missing or surplus.
#include "txn/engine/tiering/remote_sync.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "txn/engine/log/shard_append.h"
#include "txn/engine/remote/manifest.h"
#include "txn/engine/remote/manifest_file.h"
#include "txn/engine/shard/shard_calls.h"
#include "txn/engine/tiering/same_history.h"
#include "txn/engine/tiering/segment_uploader.h"
#include "txn/engine/tiering/uploaded_history.h"

namespace oncelog {
namespace {

/// Segments share a write of the manifest up to these limits, which bound the wait for it.
constexpr std::size_t kSegmentsPerManifestWrite = 16;
constexpr std::int64_t kBytesPerManifestWrite = 256 << 20;

}  // namespace

RemoteSync::RemoteSync(RemoteServices& services, const std::shared_ptr<LogCore>& log,
                       const std::stop_token& stop)
    : services_(services),
      core_(*log),
      log_(log, nullptr),
      stop_(stop),
      bucket_(services.bucket({log->name(), log->topic_id()}, stop)) {}

/// The shard also cancels steps, so a cancelled one never changes the log.
Status RemoteSync::on_shard(const std::function<void(const Done&)>& start) {
  return wait_for_status(core_.route(), [&](const Done& done) {
    if (!stop_.stop_requested()) return start(done);
    done(cancelled_error(core_.directory()));
  });
}

Status RemoteSync::observe() {
  return on_shard([this](const Done& done) {
    Result<TierState> state = observe_tiers(core_);
    if (state.ok()) state_ = std::move(*state);
    done(state.status());
  });
}

Status RemoteSync::read_manifest() {
  ONCELOG_TRY_ASSIGN(stored_, bucket_.read_manifest());
  if (!stored_.version.empty()) return {};
  return services_.identity().check(state_.copy->serial > 0, stop_);
}

Error RemoteSync::diverged(const Agreement& agreement) const {
  return make_error(ErrorCode::kRemoteCorrupt, agreement.reason)
      .at(bucket_.url_of(kManifestObject));
}

Status RemoteSync::check_not_fenced(LeaderEpoch epoch) const {
  if (stored_.manifest.writer_epoch <= epoch) return {};
  return make_error(ErrorCode::kFencedLeaderEpoch,
                    "the manifest was written in leader epoch " +
                        std::to_string(stored_.manifest.writer_epoch) +
                        ", but this log leads in epoch " + std::to_string(epoch) +
                        "; another leader, or a restore from the bucket, has taken over")
      .at(bucket_.url_of(kManifestObject));
}

/// Makes the manifest the log's copy. REQUIRES: they agree.
Status RemoteSync::take(Offset start) {
  const RemoteManifest& manifest = stored_.manifest;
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

/// A write can succeed although it fails, and the reverse, so the next read decides.
Status RemoteSync::publish(RemoteManifest next) {
  if (stored_.version.empty()) ONCELOG_TRY(services_.identity().adopt(stop_));
  // Recovery drops an epoch that has no batch, and the log must not take its own for a successor's.
  if (state_.is_sole && state_.is_tiered && next.writer_epoch > stored_.manifest.writer_epoch) {
    const auto remember = [&next](RemoteManifest& copy) {
      copy.writer_epoch = next.writer_epoch;
      return Status();
    };
    ONCELOG_TRY(on_shard([&](const Done& done) { core_.manifest_copy().update(remember, done); }));
  }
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

Status RemoteSync::refuse_appends() {
  if (state_.is_unconfirmed) return {};
  return on_shard([this](const Done& done) {
    core_.manifest_copy().set_unconfirmed(true);
    core_.manifest_copy().save_unconfirmed(done);
  });
}

/// No other append can precede the markers, and a crash before they are durable repeats them.
Status RemoteSync::accept_appends(std::vector<Buffer> markers) {
  ManifestCopy& copy = core_.manifest_copy();
  if (!copy.is_unconfirmed()) return {};
  std::size_t pending = markers.size() + 1;
  Status outcome;
  return on_shard([&](const Done& done) {
    const Done appended = [&, done](const Status& status) {
      if (outcome.ok()) outcome = status;
      if (--pending > 0) return;
      copy.set_unconfirmed(!outcome.ok());
      outcome.ok() ? copy.save_unconfirmed(done) : done(outcome);
    };
    copy.set_unconfirmed(false);
    for (Buffer& marker : markers)
      ShardAppend::start(core_, std::move(marker), appended, AppendSync::kNow);
    appended({});
  });
}

/// A manifest can also be ahead of the copy because the log's own last step was interrupted.
Result<bool> RemoteSync::may_be_stale() {
  const RemoteManifest& manifest = stored_.manifest;
  if (state_.is_unconfirmed) return true;
  if (manifest.end <= state_.copy->end) return false;
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, bucket_));
  if (agreement.kind != Agreement::Kind::kAgrees)
    return agreement.kind == Agreement::Kind::kLogIsShort ||
           agreement.kind == Agreement::Kind::kLogDiffers;
  return state_.local.last_stable < manifest.end ||
         !check_start_applies(state_, manifest, bucket_).ok();
}

/// Without replicas, only the bucket can show that the log lacks records or was replaced.
Status RemoteSync::reconcile(LeaderEpoch epoch) {
  if (!state_.is_sole) return {};
  Status owns = check_not_fenced(epoch);
  ONCELOG_TRY_ASSIGN(const bool is_suspect, owns.ok() ? may_be_stale() : true);
  if (!is_suspect) return {};
  ONCELOG_TRY(refuse_appends());
  ONCELOG_TRY(std::move(owns));
  ONCELOG_TRY(log_.flush());
  ONCELOG_TRY(observe());
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, bucket_));
  const bool is_missing = stored_.version.empty();
  if (agreement.kind == Agreement::Kind::kManifestIsOld ||
      (is_missing && agreement.kind != Agreement::Kind::kAgrees))
    return diverged(agreement);
  const bool is_ahead = is_missing || agreement.kind == Agreement::Kind::kManifestIsShort;
  ONCELOG_TRY(is_ahead ? accept_appends() : continue_from_bucket(agreement));
  return observe();
}

/// The leader epoch stays the same, so this fences nobody, and a backup can be restored again.
Status RemoteSync::continue_from_bucket(const Agreement& agreement) {
  const RemoteManifest& manifest = stored_.manifest;
  if (agreement.kind == Agreement::Kind::kAgrees) {
    ONCELOG_TRY(check_start_applies(state_, manifest, bucket_));
  } else {
    const Offset end = state_.local.written_end;
    ONCELOG_TRY(check_bucket_has_log(core_, state_, manifest, bucket_));
    ONCELOG_TRY(replace_log());
    core_.notify(StoreEvent::Kind::kWarning, "the log ended at offset " + std::to_string(end) +
                                                 ", and continues the bucket's history at offset " +
                                                 std::to_string(manifest.end));
  }
  ONCELOG_TRY(take(std::max(agreement.start, manifest.start)));
  ONCELOG_TRY(on_shard([this](const Done& done) {
    const LeaderEpoch epoch = core_.leading_epoch().value_or(kNoLeaderEpoch);
    epoch >= 0 && !core_.epochs().latest() ? core_.assign_leader_epoch(epoch, done) : done({});
  }));
  ONCELOG_TRY_ASSIGN(std::vector<Buffer> markers, missing_markers());
  return accept_appends(std::move(markers));
}

Status RemoteSync::compare() {
  core_.manifest_copy().sync()->invalidate();  // the rest of a step is still due
  ONCELOG_TRY(observe());
  if (!state_.is_tiered || !state_.leader_epoch) return {};
  const LeaderEpoch epoch = *state_.leader_epoch;
  ONCELOG_TRY(read_manifest());
  // Without a copy, the log may not know its leader epoch until the caller has assigned it.
  const bool is_blank = state_.copy->serial == 0;
  return is_blank && !check_not_fenced(epoch).ok() ? Status() : reconcile(epoch);
}

/// Offsets that are in neither tier become a gap at the end of the last uploaded segment. Without
/// the copy, they could also be a deletion that was not published.
Status RemoteSync::pass_lost_offsets() {
  const RemoteManifest& copy = *state_.copy;
  const Offset first = std::max(stored_.manifest.end, copy.start);
  const Offset end = state_.local.local_start.offset;
  if (first >= end || copy.serial == 0 || stored_.manifest.serial < copy.serial) return {};
  const std::string lost = "offsets " + std::to_string(first) + " to " + std::to_string(end - 1) +
                           " were lost before their upload";
  if (core_.damage().lost_offsets() > 0) {
    return make_error(ErrorCode::kOffsetGap,
                      lost + "; restore their segments, or run `oncelog recover --accept-loss`")
        .at(core_.directory())
        .with_offset(end);
  }
  RemoteManifest next = stored_.manifest;
  raise_manifest_start(next, std::max(copy.start, next.start) == first ? end : copy.start);
  if (!next.segments.empty()) next.end = next.segments.back().end_offset = end;
  core_.manifest_copy().sync()->needs_sweep = true;
  ONCELOG_TRY(publish(std::move(next)));
  core_.notify(StoreEvent::Kind::kWarning, lost + "; uploads continue after them");
  ONCELOG_TRY(take(stored_.manifest.start));
  return observe();
}

Result<bool> RemoteSync::sync_and_audit() {
  Result<bool> has_more = sync();
  // Also after a failed upload, because the bucket may be full.
  if (!state_.is_tiered || stored_.version.empty() || !(has_more.ok() || has_claimed_))
    return has_more;
  Result<bool> audited = audit();
  return has_more.ok() && !*has_more ? std::move(audited) : std::move(has_more);
}

Result<bool> RemoteSync::sync() {
  ONCELOG_TRY(observe());
  // A roll that fails, as on a full disk, must not keep the rest of the step from freeing space.
  if (state_.is_roll_due(services_) && log_.roll().ok()) ONCELOG_TRY(observe());
  if (state_.copy == nullptr) return false;
  if (!state_.is_tiered) return delete_after_disabling();
  ONCELOG_TRY(read_manifest());
  if (state_.leader_epoch) ONCELOG_TRY(reconcile(*state_.leader_epoch));
  if (state_.leader_epoch) ONCELOG_TRY(check_not_fenced(*state_.leader_epoch));
  if (state_.is_sole) ONCELOG_TRY(pass_lost_offsets());
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, bucket_));
  // A follower may be behind the bucket, or ahead of it.
  if (!state_.leader_epoch && agreement.kind == Agreement::Kind::kLogIsShort) {
    ONCELOG_TRY(take_prefix());
    return false;
  }
  if (!state_.leader_epoch && agreement.kind == Agreement::Kind::kManifestIsShort) return false;
  if (agreement.kind != Agreement::Kind::kAgrees) return diverged(agreement);
  ONCELOG_TRY(check_start_applies(state_, stored_.manifest, bucket_));
  if (!stored_.version.empty()) ONCELOG_TRY(take(agreement.start));
  ONCELOG_TRY(accept_appends());
  return state_.leader_epoch ? lead(*state_.leader_epoch, agreement.start) : false;
}

Result<bool> RemoteSync::lead(LeaderEpoch epoch, Offset start) {
  RemoteManifest claimed = stored_.manifest;
  claimed.writer_epoch = epoch;
  claimed.settings = stored_config(state_.options);
  raise_manifest_start(claimed, start);
  if (claimed != stored_.manifest) {
    core_.manifest_copy().sync()->needs_sweep = true;
    claimed.serial = std::max(claimed.serial, state_.copy->serial);
    ONCELOG_TRY(publish(std::move(claimed)));
    ONCELOG_TRY(take(start));
  }
  has_claimed_ = true;
  // The manifest identifies the bucket meanwhile, which may be too full for another object.
  static_cast<void>(services_.identity().adopt(stop_));
  return state_.may_upload() ? upload() : false;
}

Result<bool> RemoteSync::upload() {
  RemoteManifest next = stored_.manifest;
  std::optional<std::size_t> index = state_.next_upload(next.end);
  if (!index) return false;
  ONCELOG_TRY(log_.flush());
  SegmentUploader uploader(services_, core_, state_, bucket_, stop_);
  const Offset from = next.end;
  ONCELOG_TRY(uploader.find_earlier_objects(next, from));
  Status uploaded;
  std::size_t count = 0;
  std::int64_t bytes = 0;
  for (; index && count < kSegmentsPerManifestWrite && bytes < kBytesPerManifestWrite; ++count) {
    uploaded = uploader.upload(*index, next);
    if (!uploaded.ok()) break;
    bytes += next.segments.back().bytes;
    index = state_.next_upload(next.end);
  }
  if (count > 0) {
    ONCELOG_TRY(uploader.confirm());
    ONCELOG_TRY(publish(std::move(next)));
    core_.notify(StoreEvent::Kind::kUploaded, "uploaded " + std::to_string(count) +
                                                  (count == 1 ? " segment" : " segments") +
                                                  " (offsets " + std::to_string(from) + " to " +
                                                  std::to_string(stored_.manifest.end - 1) + ", " +
                                                  std::to_string(bytes) + " bytes)");
    ONCELOG_TRY(take(stored_.manifest.start));
  }
  ONCELOG_TRY(uploaded);
  return index.has_value();
}

/// Lets local retention delete the expired segments whose objects exist.
Result<bool> RemoteSync::audit() {
  ONCELOG_TRY(observe());
  SyncState& sync = *core_.manifest_copy().sync();
  const RemoteManifest& manifest = stored_.manifest;
  const Offset local_start = state_.local.local_start.offset;
  const bool sweeps = has_claimed_ && sync.needs_sweep;
  if (!sweeps && state_.expired_end <= local_start) return false;
  ONCELOG_TRY_ASSIGN(const ObjectListing listing,
                     ObjectListing::read(bucket_, manifest, sweeps ? kNoOffset : local_start));
  if (sweeps) sweep(listing);
  const RemoteSegment* const lost = listing.first_incomplete(manifest, local_start);
  sync.audited_end =
      std::min(state_.expired_end, lost != nullptr ? lost->base_offset : manifest.end);
  return lost != nullptr ? repair(RemoteSegment(*lost)) : false;
}

/// Returns whether the audit must be repeated.
Result<bool> RemoteSync::repair(const RemoteSegment& lost) {
  const std::string version = stored_.version;
  ONCELOG_TRY(read_manifest());
  if (stored_.version != version) return true;  // the segment may have expired
  if (!has_claimed_ || !state_.may_upload() || !state_.next_upload(lost.end_offset - 1)) {
    if (lost.base_offset >= state_.expired_end) return false;
    return make_error(
               ErrorCode::kRemoteCorrupt,
               "an object of this segment is missing; a leader uploads it again if its sealed "
               "segments have the records, so elect this replica if that does not happen")
        .at(bucket_.url_of(lost.name));
  }
  if (state_.copy->start > stored_.manifest.start ||
      state_.leader_epoch != stored_.manifest.writer_epoch)
    return true;
  ONCELOG_TRY(log_.flush());
  SegmentUploader uploader(services_, core_, state_, bucket_, stop_);
  ONCELOG_TRY_ASSIGN(RemoteManifest next, uploader.replace(stored_.manifest, lost));
  core_.manifest_copy().sync()->needs_sweep = true;
  ONCELOG_TRY(publish(std::move(next)));
  core_.notify(StoreEvent::Kind::kWarning, "uploaded the local records of " +
                                               bucket_.url_of(lost.name) +
                                               " again, because an object was missing");
  ONCELOG_TRY(take(stored_.manifest.start));
  return true;
}

void RemoteSync::sweep(const ObjectListing& listing) {
  UnlistedObjects unlisted = listing.unlisted_by(stored_.manifest);
  garbage_ = std::move(unlisted.garbage);
  core_.manifest_copy().sync()->needs_sweep = unlisted.has_undecided;
}

/// Each replica keeps its empty copy until the objects are gone, in case it becomes the leader.
Result<bool> RemoteSync::delete_after_disabling() {
  if (state_.options.remote_delete_on_disable || records_disabling(*state_.copy))
    ONCELOG_TRY(read_manifest());
  if (state_.is_sole && state_.is_unconfirmed && stored_.manifest.serial > state_.copy->serial) {
    core_.notify(
        StoreEvent::Kind::kWarning,
        "tiered storage is off, but the objects are kept, because another log has written " +
            bucket_.url_of(kManifestObject));
  } else if (!stored_.version.empty()) {
    if (!stored_.manifest.segments.empty()) {
      if (!state_.leader_epoch) return false;
      ONCELOG_TRY(check_not_fenced(*state_.leader_epoch));
      RemoteManifest emptied = stored_.manifest;
      emptied.writer_epoch = *state_.leader_epoch;
      emptied.settings = stored_config(state_.options);
      reset_manifest(emptied, state_.local.local_start.offset);
      ONCELOG_TRY(publish(std::move(emptied)));
    }
    ONCELOG_TRY_ASSIGN(const ObjectListing listing, ObjectListing::read(bucket_, stored_.manifest));
    sweep(listing);
    if (!garbage_.empty()) return true;
  }
  ONCELOG_TRY(on_shard([this](const Done& done) { core_.manifest_copy().remove(done); }));
  ONCELOG_TRY(accept_appends());
  return false;
}

Status RemoteSync::restart(LeaderEpoch epoch) {
  ONCELOG_TRY(log_.flush());
  ONCELOG_TRY(observe());
  if (!state_.is_tiered) return not_tiered_error(core_);
  ONCELOG_TRY(read_manifest());
  if (epoch >= 0) ONCELOG_TRY(check_not_fenced(epoch));
  ONCELOG_TRY_ASSIGN(Agreement agreement, compare_with_manifest(core_, state_, stored_, bucket_));
  if (agreement.kind == Agreement::Kind::kManifestIsOld ||
      agreement.kind == Agreement::Kind::kManifestIsShort)
    return diverged(agreement);
  if (epoch > stored_.manifest.writer_epoch) {
    RemoteManifest claimed = stored_.manifest;
    claimed.writer_epoch = epoch;
    if (stored_.version.empty()) {
      claimed.serial = state_.copy->serial;
      claimed.settings = stored_config(state_.options);
      raise_manifest_start(claimed, agreement.start);
    }
    ONCELOG_TRY(publish(std::move(claimed)));
  }
  if (agreement.kind != Agreement::Kind::kAgrees) ONCELOG_TRY(replace_log());
  if (log_.offsets().high_watermark < stored_.manifest.end)
    ONCELOG_TRY(log_.set_high_watermark(stored_.manifest.end).status());
  ONCELOG_TRY(take(std::max(agreement.start, stored_.manifest.start)));
  core_.manifest_copy().sync()->invalidate();  // a leader has not published its settings
  ONCELOG_TRY(accept_appends());
  if (epoch < 0) return {};
  ONCELOG_TRY_ASSIGN(std::vector<Buffer> markers, missing_markers());
  ONCELOG_TRY(on_shard([&](const Done& done) { core_.assign_leader_epoch(epoch, done); }));
  const AppendOptions options{AppendOrigin::kCoordinator, Durability::kDurable, epoch};
  for (Buffer& marker : markers)
    ONCELOG_TRY(log_.append(std::move(marker), options).status());
  return {};
}

/// Lets a lagging follower delete uploaded segments. If its disk is full, it could not catch up.
Status RemoteSync::take_prefix() {
  ONCELOG_TRY_ASSIGN(std::optional<RemoteManifest> prefix,
                     find_confirmed_prefix(core_, state_, bucket_, stored_.manifest));
  if (!prefix) return {};
  std::swap(stored_.manifest, *prefix);
  Status taken = take(stored_.manifest.start);
  std::swap(stored_.manifest, *prefix);
  return taken;
}

/// The log is truncated before its start rises, and the copy is written last. So a crash leaves
/// a prefix of the old log, or the state that `ManifestCopy::needs_restart` reports.
Status RemoteSync::replace_log() {
  const RemoteManifest& manifest = stored_.manifest;
  TruncationTarget target{manifest.end, TruncationTarget::Kind::kRestore};
  if (!manifest.segments.empty()) {
    ONCELOG_TRY_ASSIGN(UploadedProducers last, read_uploaded_producers(core_, bucket_, manifest));
    target.snapshot = std::move(last.snapshot);
    target.producers = std::move(last.producers);
  }
  const auto truncate = [this](const TruncationTarget& to) {
    return on_shard([&](const Done& done) { core_.truncate(to, done, stop_); });
  };
  if (state_.local.written_end > manifest.end) ONCELOG_TRY(truncate({manifest.end}));
  ONCELOG_TRY(truncate(target));
  return observe();
}

/// A transaction is uploaded only when it is decided, but its marker may have been lost since.
Result<std::vector<Buffer>> RemoteSync::missing_markers() {
  const RemoteManifest& manifest = stored_.manifest;
  std::vector<Buffer> markers;
  if (manifest.segments.empty()) return markers;
  ONCELOG_TRY_ASSIGN(const LogState state, log_.state());
  std::optional<BlockTable> table;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.txn_first_offset < 0 || producer.txn_first_offset >= manifest.end) continue;
    if (!table) {
      ONCELOG_TRY_ASSIGN(table, bucket_.read_table(manifest.segments.back()));
    }
    const bool is_aborted = std::ranges::any_of(table->aborted, [&](const AbortedRange& txn) {
      return txn.producer_id == producer.producer_id && txn.last_offset >= manifest.end;
    });
    const EndTxnMarker marker{is_aborted ? ControlType::kAbort : ControlType::kCommit,
                              std::max(producer.coordinator_epoch, 0)};
    markers.push_back(make_end_txn_marker({producer.producer_id, producer.epoch}, marker,
                                          services_.io().clock().wall_ms()));
  }
  return markers;
}

}  // namespace oncelog
