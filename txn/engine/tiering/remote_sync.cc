// The order of a step: read the manifest, compare, copy it, and on the leader claim, upload, sweep.
#include "txn/engine/tiering/remote_sync.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/control_record.h"

#include "txn/engine/remote/manifest.h"
#include "txn/engine/shard/shard_calls.h"
#include "txn/engine/tiering/segment_uploader.h"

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
  return {};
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
    ONCELOG_TRY(check_not_reloaded(core_, state_));
    if (core_.view().offsets().high_watermark < end) {
      return make_error(ErrorCode::kBusy, "the high watermark has not reached the uploaded records")
          .at(core_.directory())
          .with_offset(end);
    }
    start = std::max(start, copy.start);
    const std::int64_t serial = std::max(manifest.serial, copy.serial);
    copy = manifest;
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

Result<bool> RemoteSync::sync() {
  ONCELOG_TRY(observe());
  if (state_.copy == nullptr) return false;
  if (!state_.is_tiered) {
    ONCELOG_TRY(delete_after_disabling());
    return false;
  }
  ONCELOG_TRY(read_manifest());
  if (state_.leader_epoch) ONCELOG_TRY(check_not_fenced(*state_.leader_epoch));
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, bucket_));
  // A follower may be behind the bucket, or ahead of it.
  if (!state_.leader_epoch && (agreement.kind == Agreement::Kind::kLogIsShort ||
                               agreement.kind == Agreement::Kind::kManifestIsShort))
    return false;
  if (agreement.kind != Agreement::Kind::kAgrees) return diverged(agreement);
  if (!stored_.version.empty()) ONCELOG_TRY(take(agreement.start));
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
  Result<bool> has_more = state_.may_upload() ? upload() : false;
  // Also after a failure, because the bucket may be full.
  const Status swept = core_.manifest_copy().sync()->needs_sweep ? sweep() : Status();
  if (has_more.ok()) ONCELOG_TRY(swept);
  return has_more;
}

Result<bool> RemoteSync::upload() {
  RemoteManifest next = stored_.manifest;
  std::optional<std::size_t> index = state_.next_upload(next.end);
  if (!index) return false;
  ONCELOG_TRY(log_.flush());
  SegmentUploader uploader(services_, core_, state_, bucket_, stop_);
  const Offset from = next.end;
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

Status RemoteSync::sweep() {
  if (stored_.version.empty()) return {};
  std::set<std::string_view> listed;
  for (const RemoteSegment& segment : stored_.manifest.segments)
    listed.insert(segment.name);
  ONCELOG_TRY_ASSIGN(const std::vector<ObjectEntry> objects, bucket_.list());
  bool has_undecided = false;
  for (const ObjectEntry& object : objects) {
    const std::string_view name = std::string_view(object.key).substr(0, object.key.find('.'));
    const std::optional<std::int64_t> serial = serial_of_object(name);
    if (!serial || listed.contains(name)) continue;
    if (*serial <= stored_.manifest.serial) {
      ONCELOG_TRY(bucket_.remove(object.key));
    } else {
      has_undecided = true;
    }
  }
  core_.manifest_copy().sync()->needs_sweep = has_undecided;
  return {};
}

/// Each replica keeps its empty copy until the objects are gone, in case it becomes the leader.
Status RemoteSync::delete_after_disabling() {
  if (state_.options.remote_delete_on_disable) {
    ONCELOG_TRY(read_manifest());
    if (!stored_.manifest.segments.empty()) {
      if (!state_.leader_epoch) return {};
      ONCELOG_TRY(check_not_fenced(*state_.leader_epoch));
      RemoteManifest emptied = stored_.manifest;
      emptied.writer_epoch = *state_.leader_epoch;
      emptied.settings = stored_config(state_.options);
      reset_manifest(emptied, state_.local.local_start.offset);
      ONCELOG_TRY(publish(std::move(emptied)));
    }
    ONCELOG_TRY(sweep());
  }
  return on_shard([this](const Done& done) { core_.manifest_copy().remove(done); });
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
  if (epoch < 0) return {};
  ONCELOG_TRY_ASSIGN(std::vector<Buffer> markers, missing_markers());
  ONCELOG_TRY(on_shard([&](const Done& done) { core_.assign_leader_epoch(epoch, done); }));
  const AppendOptions options{AppendOrigin::kCoordinator, Durability::kDurable, epoch};
  for (Buffer& marker : markers)
    ONCELOG_TRY(log_.append(std::move(marker), options).status());
  return {};
}

/// The log is truncated before its start rises, and the copy is written last. So a crash leaves
/// a prefix of the old log, or the state that `ManifestCopy::needs_restart` reports.
Status RemoteSync::replace_log() {
  const RemoteManifest& manifest = stored_.manifest;
  TruncationTarget target{manifest.end, TruncationTarget::Kind::kRestore};
  if (!manifest.segments.empty()) {
    ONCELOG_TRY_ASSIGN(target.snapshot, bucket_.read_snapshot(manifest.segments.back()));
    Result<ProducerList> producers = decode_producer_snapshot(target.snapshot, manifest.end);
    if (!producers.ok()) {
      return make_error(ErrorCode::kRemoteCorrupt, producers.error().message)
          .at(bucket_.url_of(manifest.segments.back().name + std::string(kSnapshotSuffix)));
    }
    target.producers = std::move(producers).value();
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
