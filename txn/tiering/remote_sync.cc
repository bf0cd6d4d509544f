// The order of a step: read the manifest, compare, copy it, and on the leader claim and upload.
// Last, a listing shows which objects are missing or surplus.
#include "txn/tiering/remote_sync.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "storage/base/assert.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/switch_record.h"
#include "txn/tiering/replica_history.h"
#include "txn/tiering/same_history.h"
#include "txn/tiering/segment_uploader.h"
#include "txn/tiering/uploaded_history.h"

namespace oncelog {
namespace {

/// Segments share a write of the manifest up to these limits, which bound the wait for it.
constexpr std::size_t kSegmentsPerManifestWrite = 16;
constexpr std::int64_t kBytesPerManifestWrite = 256 << 20;

std::vector<std::string> objects_below(const RemoteManifest& manifest, Offset start) {
  std::vector<std::string> names;
  for (const RemoteSegment& segment : manifest.segments) {
    if (segment.end_offset > start) break;
    for (const std::string_view suffix : {kBlockTableSuffix, kBatchesSuffix, kSnapshotSuffix})
      names.push_back(segment.name + std::string(suffix));
  }
  return names;
}

bool is_contradiction(const Agreement& agreement) {
  return agreement.kind == Agreement::Kind::kLogIsShort ||
         agreement.kind == Agreement::Kind::kLogDiffers;
}

Error with_choice_of_history(const TierState& state, Error error) {
  if (state.is_replica() && !state.needs_restart) {
    error.message +=
        "; the replicas' records are served, and none is uploaded. To serve the bucket's instead, "
        "run `oncelog remote adopt` on the stopped replicas. To keep the replicas', export the "
        "bucket's and replace its manifest, as \"A log has diverged\" in the manual describes";
  }
  return error;
}

/// Rule B: a copy of committed records is deleted only after another copy has been seen.
///
/// After an unclean election or the loss of disks, the bucket can have the only copy of records
/// that the switch was to keep, at offsets that were assigned again. Finding no contradiction is
/// not proof, because a log that starts past the bucket's end has no batch that could show one.
/// So a leader needs the last uploaded batch, which implies the same earlier records. The one
/// other proof is that it had those records, and started past them when it turned tiered storage
/// off. Its emptied copy keeps that start, and the serial number.
Result<bool> may_lack_uploads(const SyncStep& step) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  if (state.is_sole) {
    const bool is_known = manifest.serial <= state.copy->serial;
    return !is_known && (needs_confirmation(state.standing) ||
                         (!manifest.segments.empty() && manifest.end > state.local.written_end));
  }
  if (!state.leader_epoch || manifest.segments.empty()) return false;
  if (manifest.end <= std::min(state.copy->start, state.local.local_start.offset))
    return !has_listed_last_segment(*state.copy, manifest);
  const Offset last = manifest.last_batch.last_offset;
  if (last < state.local.local_start.offset || last >= state.local.written_end) return true;
  ONCELOG_TRY_ASSIGN(const RemoteManifest::LastBatch own, read_last_batch(step.core(), last));
  return own != manifest.last_batch;
}

std::string describe_kept_objects(const SyncStep& step) {
  const std::string url = step.bucket().url_of(kManifestObject);
  return std::string("tiered storage is ") + (step.state().is_tiered ? "paused" : "off") +
         ", but the objects are kept, because " +
         (step.state().is_sole ? "another log has written " + url
                               : "the log lacks the last batch that " + url + " lists") +
         "; they may be the only copy of records before offset " +
         std::to_string(step.stored().manifest.end);
}

}  // namespace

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
  ONCELOG_TRY(step_.publish(std::move(next)));
  core_.notify(StoreEvent::Kind::kWarning, lost + "; uploads continue after them");
  ONCELOG_TRY(step_.take(stored_.manifest.start));
  return step_.observe();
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
  ONCELOG_TRY(step_.observe());
  // A roll that fails, as on a full disk, must not keep the rest of the step from freeing space.
  if (state_.is_roll_due(step_.services()) && step_.log().roll().ok()) ONCELOG_TRY(step_.observe());
  if (state_.copy == nullptr && state_.leader_epoch && may_inherit_objects(core_)) {
    ONCELOG_TRY(
        step_.on_shard([this](const Done& done) { core_.manifest_copy().begin_deleting(done); }));
    ONCELOG_TRY(step_.observe());
  }
  if (state_.copy == nullptr) return false;
  if (!state_.is_tiered) return delete_after_disabling();
  ONCELOG_TRY(step_.read_manifest());
  if (state_.leader_epoch) ONCELOG_TRY(stale_.reconcile(*state_.leader_epoch));
  const Status owns = state_.leader_epoch ? step_.check_not_fenced(*state_.leader_epoch) : Status();
  if (!state_.is_replica()) ONCELOG_TRY(owns);
  if (state_.is_sole) ONCELOG_TRY(pass_lost_offsets());
  ONCELOG_TRY_ASSIGN(Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, step_.bucket()));
  // A follower may be behind the bucket, or ahead of it.
  const bool is_behind = !state_.leader_epoch && agreement.kind == Agreement::Kind::kLogIsShort;
  ONCELOG_TRY_ASSIGN(const bool is_forked, find_fork(step_, agreement));
  // The epochs of another history say nothing about who leads this one.
  if (!is_forked) ONCELOG_TRY(owns);
  ONCELOG_TRY(update_history(step_, agreement, is_forked));
  if (is_behind) {
    if (agreement.kind != Agreement::Kind::kLogDiffers) ONCELOG_TRY(take_prefix());
    return false;
  }
  if (!state_.leader_epoch && agreement.kind == Agreement::Kind::kManifestIsShort) return false;
  if (is_contradiction(agreement)) return with_choice_of_history(state_, step_.diverged(agreement));
  if (agreement.kind != Agreement::Kind::kAgrees) return step_.diverged(agreement);
  if (Status applies = check_start_applies(state_, stored_.manifest, step_.bucket()); !applies.ok())
    return with_choice_of_history(state_, std::move(applies).error());
  ONCELOG_TRY(owns);
  // During a switch, the objects of records that the log never had wait for `may_lack_uploads`.
  if (state_.is_replica() && state_.mode() == TierMode::kHeld &&
      agreement.start >= stored_.manifest.end &&
      !has_listed_last_segment(*state_.copy, stored_.manifest)) {
    if (state_.leader_epoch) core_.notify(StoreEvent::Kind::kWarning, describe_kept_objects(step_));
    return false;
  }
  if (would_delete_uncompared(step_)) {
    if (!state_.leader_epoch) return false;  // a follower gets the start from its leader
    ONCELOG_TRY(stale_.keep_deleted_records());
  }
  if (!stored_.version.empty()) ONCELOG_TRY(step_.take(agreement.start));
  ONCELOG_TRY(stale_.accept_appends());
  return state_.leader_epoch ? lead(*state_.leader_epoch, agreement.start) : false;
}

Result<bool> RemoteSync::lead(LeaderEpoch epoch, Offset start) {
  RemoteManifest claimed = stored_.manifest;
  claimed.writer_epoch = epoch;
  claimed.settings = stored_config(state_.limits.extend(state_.options));
  // An expiry alone knows its objects, and so needs no listing of the whole history.
  if (claimed != stored_.manifest) core_.manifest_copy().sync()->needs_sweep = true;
  if (state_.consent && is_switch_record(claimed))
    start = std::max(start, std::min(state_.consent->log_start, state_.local.local_start.offset));
  raise_manifest_start(claimed, start);
  // If a switch was cancelled before it reached the bucket, the manifest has nothing to change. A
  // write is still needed, to end the replicas' holds and to fence a delayed write of the switch.
  const bool is_awaited =
      state_.consent && state_.consent->awaited_serial == stored_.manifest.serial;
  const bool cancels_switch =
      state_.mode() == TierMode::kOn && (is_awaited || core_.manifest_copy().is_held());
  if (claimed != stored_.manifest || cancels_switch) {
    std::vector<std::string> expired = objects_below(stored_.manifest, start);
    claimed.serial = std::max(claimed.serial, state_.copy->serial);
    ONCELOG_TRY(step_.publish(std::move(claimed)));
    ONCELOG_TRY(step_.take(start));
    set_garbage(std::move(expired));
  }
  has_claimed_ = true;
  // The manifest identifies the bucket meanwhile, which may be too full for another object.
  static_cast<void>(step_.services().identity().adopt(step_.stop()));
  return state_.may_upload() ? upload() : false;
}

Result<bool> RemoteSync::upload() {
  RemoteManifest next = stored_.manifest;
  std::optional<std::size_t> index = state_.next_upload(next.end);
  if (!index) return false;
  ONCELOG_TRY(step_.log().flush());
  SegmentUploader uploader(step_.services(), core_, state_, step_.bucket(), step_.stop());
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
    ONCELOG_TRY(step_.publish(std::move(next)));
    core_.notify(StoreEvent::Kind::kUploaded, "uploaded " + std::to_string(count) +
                                                  (count == 1 ? " segment" : " segments") +
                                                  " (offsets " + std::to_string(from) + " to " +
                                                  std::to_string(stored_.manifest.end - 1) + ", " +
                                                  std::to_string(bytes) + " bytes)");
    ONCELOG_TRY(step_.take(stored_.manifest.start));
  }
  ONCELOG_TRY(uploaded);
  return index.has_value();
}

/// Lets local retention delete the expired segments whose objects exist.
Result<bool> RemoteSync::audit() {
  ONCELOG_TRY(step_.observe());
  SyncState& sync = *core_.manifest_copy().sync();
  const RemoteManifest& manifest = stored_.manifest;
  const Offset local_start = state_.local.local_start.offset;
  const bool sweeps = has_claimed_ && sync.needs_sweep;
  if (!sweeps && state_.expired_end <= local_start) return false;
  ONCELOG_TRY_ASSIGN(
      const ObjectListing listing,
      ObjectListing::read(step_.bucket(), manifest, sweeps ? kNoOffset : local_start));
  if (sweeps) sweep(listing);
  if (is_switch_record(manifest)) return false;
  const RemoteSegment* const lost = listing.first_incomplete(manifest, local_start);
  sync.audited_end =
      std::min(state_.expired_end, lost != nullptr ? lost->base_offset : manifest.end);
  return lost != nullptr ? repair(RemoteSegment(*lost)) : false;
}

/// Returns whether the audit must be repeated.
Result<bool> RemoteSync::repair(const RemoteSegment& lost) {
  const std::string version = stored_.version;
  ONCELOG_TRY(step_.read_manifest());
  if (stored_.version != version) return true;  // the segment may have expired
  if (!has_claimed_ || !state_.may_upload() || !state_.next_upload(lost.end_offset - 1)) {
    if (lost.base_offset >= state_.expired_end) return false;
    return make_error(
               ErrorCode::kRemoteCorrupt,
               "an object of this segment is missing; a leader uploads it again if its sealed "
               "segments have the records, so elect this replica if that does not happen")
        .at(step_.bucket().url_of(lost.name));
  }
  if (state_.copy->start > stored_.manifest.start ||
      state_.leader_epoch != stored_.manifest.writer_epoch)
    return true;
  ONCELOG_TRY(step_.log().flush());
  SegmentUploader uploader(step_.services(), core_, state_, step_.bucket(), step_.stop());
  ONCELOG_TRY_ASSIGN(RemoteManifest next, uploader.replace(stored_.manifest, lost));
  core_.manifest_copy().sync()->needs_sweep = true;
  ONCELOG_TRY(step_.publish(std::move(next)));
  core_.notify(StoreEvent::Kind::kWarning, "uploaded the local records of " +
                                               step_.bucket().url_of(lost.name) +
                                               " again, because an object was missing");
  ONCELOG_TRY(step_.take(stored_.manifest.start));
  return true;
}

void RemoteSync::set_garbage(std::vector<std::string> objects) {
  std::set<std::string_view> segments;
  for (const std::string_view object : objects)
    segments.insert(object.substr(0, object.find('.')));
  ONCELOG_ASSERT(!segments.contains(kManifestObject));
  for (const RemoteSegment& listed : stored_.manifest.segments)
    ONCELOG_ASSERT(!segments.contains(listed.name));
  garbage_ = std::move(objects);
}

void RemoteSync::sweep(const ObjectListing& listing) {
  UnlistedObjects unlisted = listing.unlisted_by(stored_.manifest);
  set_garbage(std::move(unlisted.garbage));
  core_.manifest_copy().sync()->needs_sweep = unlisted.has_undecided;
}

/// The leader may have missed that tiered storage is on again, and its followers may then rely on
/// the objects. So it first writes the switch record, under which no replica deletes a segment, and
/// waits for the consent to that very record. If any leader has cancelled the switch since, the
/// serial number differs, or the conditional write of the emptied manifest fails.
Result<bool> RemoteSync::may_empty_manifest(LeaderEpoch epoch) {
  if (!state_.consent || state_.is_sole) return true;
  const std::int64_t permitted = state_.consent->switch_serial;
  RemoteManifest record = stored_.manifest;
  record.writer_epoch = epoch;
  make_switch_record(record);
  if (record == stored_.manifest && record.serial == permitted) return true;
  if (record != stored_.manifest) ONCELOG_TRY(step_.publish(std::move(record)));
  ONCELOG_TRY(step_.note_switch_serial());
  return false;
}

/// Each replica keeps its empty copy until the objects are gone, in case it becomes the leader.
Result<bool> RemoteSync::delete_after_disabling() {
  if (state_.options.remote_delete_on_disable || records_disabling(*state_.copy))
    ONCELOG_TRY(step_.read_manifest());
  ONCELOG_TRY_ASSIGN(const bool may_be_stale, may_lack_uploads(step_));
  if (may_be_stale) {
    core_.notify(StoreEvent::Kind::kWarning, describe_kept_objects(step_));
  } else if (!stored_.version.empty()) {
    // A log without replicas also marks an empty manifest, which it may take back later.
    const bool marks = state_.is_sole && state_.leader_epoch >= stored_.manifest.writer_epoch &&
                       !records_disabling(stored_.manifest);
    if (marks || !stored_.manifest.segments.empty()) {
      if (!state_.leader_epoch) return false;
      ONCELOG_TRY(step_.check_not_fenced(*state_.leader_epoch));
      ONCELOG_TRY_ASSIGN(const bool is_permitted, may_empty_manifest(*state_.leader_epoch));
      if (!is_permitted) return false;
      RemoteManifest emptied = stored_.manifest;
      if (!state_.is_sole) emptied.writer_epoch = *state_.leader_epoch;
      emptied.settings =
          records_disabling(*state_.copy) ? state_.copy->settings : stored_config(state_.options);
      reset_manifest(emptied, state_.local.local_start.offset);
      ONCELOG_TRY(step_.publish(std::move(emptied)));
    }
    ONCELOG_TRY_ASSIGN(const ObjectListing listing,
                       ObjectListing::read(step_.bucket(), stored_.manifest));
    sweep(listing);
    if (!garbage_.empty()) return true;
  }
  ONCELOG_TRY(step_.on_shard([this](const Done& done) { core_.manifest_copy().remove(done); }));
  ONCELOG_TRY(stale_.accept_appends());
  return false;
}

/// Lets a lagging follower delete uploaded segments. If its disk is full, it could not catch up.
Status RemoteSync::take_prefix() {
  ONCELOG_TRY_ASSIGN(std::optional<RemoteManifest> prefix,
                     find_confirmed_prefix(core_, state_, step_.bucket(), stored_.manifest));
  // Without further segments, the manifest can still end the hold on those of the copy.
  if (!prefix && hold_of(*state_.copy) != Hold::kNone && !state_.copy->segments.empty() &&
      state_.copy->end <= state_.local.high_watermark)
    prefix = *state_.copy;
  return prefix ? step_.take(*prefix, prefix->start) : Status();
}

}  // namespace oncelog
