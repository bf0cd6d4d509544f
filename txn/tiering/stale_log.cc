// Holds back appends, and replaces a log with the end of its bucket's history.
//
// A log that returns from a backup or disk snapshot looks intact, but its bucket may have later
// records. If it accepted appends, it would assign their offsets again. Letting the bucket always
// win is not safe either: the URL may be wrong, the bucket may be the older copy, or another writer
// may be running. So a log without replicas has a comparison state (`BucketStanding`):
//
//   State          Appends   Meaning                                    If it may be stale
//   kUncompared    accepted  just opened, with no sign of being stale   becomes kUnconfirmed
//   kConfirmed     accepted  it was compared with the bucket            becomes kContradicted
//   kUnconfirmed   refused   it may be a backup
//   kContradicted  refused   the bucket changed while the log was open
//
// For example, a backup ends at offset 100, and its source went on to upload up to offset 150. The
// restored log opens as kUnconfirmed. `reconcile` finds kLogIsShort and restarts the log at 150.
// The log is then kConfirmed, and reads the earlier offsets from the bucket.
//
// `reconcile` suspects a log in the last two states, and one whose bucket has a start or end that
// the log cannot account for. It confirms any other, unless the manifest is older than the log
// remembers. If a later leader epoch wrote the manifest, the log is fenced and keeps refusing
// appends. For other suspects the `Agreement` decides who is right, and success ends in kConfirmed:
//
//   kAgrees           Both. The log takes over the manifest and its start offset.
//   kLogIsShort,      The bucket. The log restarts at the manifest's end, with the uploaded
//     kLogDiffers     producer state.
//   kManifestIsShort  The log, which starts past the manifest's end and stays as it is. The offsets
//                     in between are in neither tier.
//   kManifestIsOld    Neither: the manifest is missing, or older than the local one. The step fails
//                     with kRemoteCorrupt, and both are kept. So does every result but kAgrees if
//                     the manifest is missing.
//
// Following the bucket can remove local records that it lacks. The state decides whether that is
// allowed. With kUnconfirmed, and a manifest that is newer than the local one (the *copy*), the log
// is outdated, and those records are set aside in a `-stray` directory. With kContradicted, or a
// manifest that the log has already seen, they may be the newer ones. The step then fails and keeps
// both, unless the bucket has merely deleted them from the same history.
//
// `restart` is the caller's explicit choice of the bucket, in any state. It fails for
// kManifestIsShort and kManifestIsOld. A follower that is not forked (replica_history.h) discards
// its expired and uncommitted records. All other records that the bucket lacks are set aside. An
// unclean election can undo a deletion of records that had not reached the bucket.
#include "txn/tiering/stale_log.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/control_record.h"

#include "storage/base/assert.h"
#include "txn/log/remote/manifest.h"
#include "txn/log/remote/manifest_file.h"
#include "txn/log/remote/switch_record.h"
#include "txn/log/shard_append.h"
#include "txn/tiering/replica_history.h"
#include "txn/tiering/same_history.h"
#include "txn/tiering/stray_segments.h"
#include "txn/tiering/uploaded_history.h"

namespace oncelog {
namespace {

bool has_batch_from(Offset start, ProducerId producer, const ProducerList& producers) {
  const auto found = std::ranges::find(producers, producer, &ProducerList::value_type::first);
  return found != producers.end() && !found->second.cached().empty() &&
         found->second.cached().back().last_offset >= start;
}

}  // namespace

Status StaleLog::refuse_appends() {
  if (needs_confirmation(state_.standing)) return {};
  return step_.on_shard([this](const Done& done) {
    const bool was_confirmed = state_.standing == BucketStanding::kConfirmed;
    core_.manifest_copy().set_standing(was_confirmed ? BucketStanding::kContradicted
                                                     : BucketStanding::kUnconfirmed);
    core_.manifest_copy().save_standing(done);
  });
}

/// Confirms the log and appends `markers` in one step on its shard, so that no other append can
/// precede them. The new state is saved only once they are durable, so a crash repeats the
/// comparison and the markers.
Status StaleLog::accept_appends(std::vector<Buffer> markers) {
  ManifestCopy& copy = core_.manifest_copy();
  if (copy.standing() == BucketStanding::kConfirmed) return {};
  std::size_t pending = markers.size() + 1;
  Status outcome;
  return step_.on_shard([&](const Done& done) {
    const BucketStanding before = copy.standing();
    const Done appended = [&, before, done](const Status& status) {
      if (outcome.ok()) outcome = status;
      if (--pending > 0) return;
      if (!outcome.ok()) copy.set_standing(before);
      outcome.ok() && needs_confirmation(before) ? copy.save_standing(done) : done(outcome);
    };
    copy.set_standing(BucketStanding::kConfirmed);
    for (Buffer& marker : markers)
      ShardAppend::start(core_, std::move(marker), appended, AppendSync::kNow);
    appended({});
  });
}

/// Whether the bucket may have history that the log lacks. A manifest that is ahead of the local
/// one is not proof of that: the log's own last upload may have been interrupted before it was
/// recorded locally.
Result<bool> StaleLog::may_be_stale() {
  const RemoteManifest& manifest = stored_.manifest;
  if (needs_confirmation(state_.standing)) return true;
  // The log raises its own start before it publishes that.
  if (manifest.start > std::max(state_.copy->start, state_.local.local_start.offset)) return true;
  if (manifest.end <= state_.copy->end) return false;
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, step_.bucket()));
  if (agreement.kind != Agreement::Kind::kAgrees)
    return agreement.kind == Agreement::Kind::kLogIsShort ||
           agreement.kind == Agreement::Kind::kLogDiffers;
  return state_.local.last_stable < manifest.end ||
         !check_start_applies(state_, manifest, step_.bucket()).ok();
}

/// Without replicas, only the bucket can show that the log lacks records or was replaced.
///
/// A log that turns tiering on again takes the epoch of the manifest that it emptied. Recovery
/// drops an epoch without a batch, so the log would otherwise be fenced by its own earlier epoch.
Status StaleLog::reconcile(LeaderEpoch epoch) {
  if (!state_.is_sole) return {};
  // The copy, which held the epoch, was removed when tiered storage was last turned off.
  if (state_.copy->serial == 0 && records_disabling(stored_.manifest) &&
      epoch < stored_.manifest.writer_epoch) {
    epoch = stored_.manifest.writer_epoch;
    ONCELOG_TRY(step_.remember_epoch(epoch));
    ONCELOG_TRY(step_.observe());
  }
  Status owns = step_.check_not_fenced(epoch);
  ONCELOG_TRY_ASSIGN(const bool is_suspect, owns.ok() ? may_be_stale() : true);
  if (!is_suspect)
    return stored_.manifest.serial >= state_.copy->serial ? accept_appends() : Status();
  if (state_.standing == BucketStanding::kUncompared ||
      (state_.standing == BucketStanding::kUnconfirmed &&
       stored_.manifest.end > state_.local.written_end))
    step_.services().staleness().report_stale_log();
  ONCELOG_TRY(refuse_appends());
  ONCELOG_TRY(std::move(owns));
  ONCELOG_TRY(step_.log().flush());
  ONCELOG_TRY(step_.observe());
  ONCELOG_TRY_ASSIGN(const Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, step_.bucket()));
  const bool is_missing = stored_.version.empty();
  if (agreement.kind == Agreement::Kind::kManifestIsOld ||
      (is_missing && agreement.kind != Agreement::Kind::kAgrees))
    return step_.diverged(agreement);
  const bool is_ahead = is_missing || agreement.kind == Agreement::Kind::kManifestIsShort;
  ONCELOG_TRY(is_ahead ? accept_appends() : continue_from_bucket(agreement));
  return step_.observe();
}

/// The leader epoch stays the same, so this fences nobody, and a backup can be restored again.
Status StaleLog::continue_from_bucket(const Agreement& agreement) {
  const RemoteManifest& manifest = stored_.manifest;
  const Offset end = state_.local.written_end;
  // If the log has already seen this manifest and now differs from it, the log was truncated since.
  // Its records are then newer than the bucket's, and must not be replaced.
  const bool is_outdated =
      state_.standing != BucketStanding::kContradicted && manifest.serial > state_.copy->serial;
  ONCELOG_TRY(adopt_history(agreement, is_outdated ? LocalOnly::kSetAside : LocalOnly::kRefused));
  if (agreement.kind != Agreement::Kind::kAgrees) {
    core_.notify(StoreEvent::Kind::kWarning, "the log ended at offset " + std::to_string(end) +
                                                 ", and continues the bucket's history at offset " +
                                                 std::to_string(manifest.end));
  }
  ONCELOG_TRY(step_.on_shard([this](const Done& done) {
    const LeaderEpoch epoch = core_.leading_epoch().value_or(kNoLeaderEpoch);
    epoch >= 0 && !core_.epochs().latest() ? core_.assign_leader_epoch(epoch, done) : done({});
  }));
  ONCELOG_TRY_ASSIGN(std::vector<Buffer> markers, missing_markers());
  return accept_appends(std::move(markers));
}

Status StaleLog::compare() {
  core_.manifest_copy().sync()->invalidate();  // the rest of a step is still due
  ONCELOG_TRY(step_.observe());
  if (!state_.is_tiered) return {};
  ONCELOG_TRY(step_.read_manifest());
  if (state_.is_replica() && stored_.manifest.end > state_.copy->end) {
    ONCELOG_TRY_ASSIGN(Agreement agreement,
                       compare_with_manifest(core_, state_, stored_, step_.bucket()));
    // A full comparison downloads blocks, for which only a suspect delays the startup.
    if (agreement.kind != Agreement::Kind::kAgrees || needs_confirmation(state_.standing)) {
      ONCELOG_TRY_ASSIGN(const bool is_forked, find_fork(step_, agreement));
      return update_history(step_, agreement, is_forked);
    }
  }
  if (!state_.is_sole) return {};
  const LeaderEpoch epoch = state_.leader_epoch.value_or(kNoLeaderEpoch);
  if (state_.copy->serial > 0 || step_.check_not_fenced(epoch).ok()) return reconcile(epoch);
  // Without a copy, the log may not know its leader epoch until the caller has assigned it.
  return stored_.manifest.end > state_.local.written_end ? refuse_appends() : Status();
}

Status StaleLog::restart(LeaderEpoch epoch) {
  ONCELOG_TRY(step_.log().flush());
  ONCELOG_TRY(step_.observe());
  if (!state_.is_tiered) return not_tiered_error(core_);
  ONCELOG_TRY(step_.read_manifest());
  if (epoch >= 0) ONCELOG_TRY(step_.check_not_fenced(epoch));
  ONCELOG_TRY_ASSIGN(Agreement agreement,
                     compare_with_manifest(core_, state_, stored_, step_.bucket()));
  if (agreement.kind == Agreement::Kind::kManifestIsOld ||
      agreement.kind == Agreement::Kind::kManifestIsShort)
    return step_.diverged(agreement);
  if (epoch > stored_.manifest.writer_epoch) {
    RemoteManifest claimed = stored_.manifest;
    claimed.writer_epoch = epoch;
    if (stored_.version.empty()) {
      claimed.serial = state_.copy->serial;
      claimed.settings = stored_config(state_.options);
      raise_manifest_start(claimed, agreement.start);
    }
    // Followers take a write with tiering on for the end of a switch.
    if (state_.mode() == TierMode::kHeld) make_switch_record(claimed);
    ONCELOG_TRY(step_.publish(std::move(claimed)));
  }
  ONCELOG_TRY_ASSIGN(const bool is_forked, find_fork(step_, agreement));
  // A later attempt may find that the leader has deleted the batches that showed the fork.
  if (is_forked && epoch < 0) ONCELOG_TRY(update_history(step_, agreement, true));
  const BucketHistory history = core_.manifest_copy().sync()->history;
  const bool discards = epoch < 0 && !state_.is_sole && history != BucketHistory::kForked &&
                        history != BucketHistory::kChanged;
  ONCELOG_TRY(adopt_history(agreement, discards ? LocalOnly::kDiscarded : LocalOnly::kSetAside));
  core_.manifest_copy().sync()->history = BucketHistory::kSame;
  if (epoch >= 0) core_.manifest_copy().require_position_of({});
  core_.manifest_copy().sync()->invalidate();  // a leader has not published its settings
  ONCELOG_TRY(accept_appends());
  if (epoch < 0) return {};
  ONCELOG_TRY_ASSIGN(std::vector<Buffer> markers, missing_markers());
  ONCELOG_TRY(step_.on_shard([&](const Done& done) { core_.assign_leader_epoch(epoch, done); }));
  const AppendOptions options{AppendOrigin::kCoordinator, Durability::kDurable, epoch};
  for (Buffer& marker : markers)
    ONCELOG_TRY(step_.log().append(std::move(marker), options).status());
  return {};
}

/// A log that is being replaced may have a higher start offset than the bucket. The records that it
/// deleted may differ from the bucket's at the same offsets, so keeping that start could delete the
/// wrong records. Lower it to the bucket's, unless the local manifest lists segments, which shows
/// that the histories were compared. A follower without a fork takes its leader's start instead.
Status StaleLog::forget_unproven_start() {
  const auto lower = [start = stored_.manifest.start](RemoteManifest& copy) {
    if (copy.segments.empty() && copy.start > start) reset_manifest(copy, start);
    return Status();
  };
  return step_.on_shard([&](const Done& done) { core_.manifest_copy().update(lower, done); });
}

/// A backup appends in the same leader epoch as its source, so the records that the bucket lacks
/// are found by comparing batches. Their segments are hard-linked or copied. A contradicted log
/// keeps different records until it is reopened, so that two running writers do not displace each
/// other's.
///
/// Rule B: a copy of committed records is deleted only after another copy has been seen. So even a
/// follower lists the objects, because it may have the last copy of one that the bucket has lost.
Status StaleLog::set_records_aside(bool is_replaced, LocalOnly fate) {
  using Cause = LocalOnlyRecords::Cause;
  ONCELOG_TRY_ASSIGN(
      const LocalOnlyRecords records,
      fate == LocalOnly::kDiscarded
          ? find_records_without_objects(state_, stored_.manifest, step_.bucket())
          : find_local_only_records(core_, state_, stored_.manifest, step_.bucket(), is_replaced));
  if (records.first >= records.end) return {};
  if (fate == LocalOnly::kRefused && records.cause != Cause::kDeleted) {
    return step_.diverged(
        {.reason = records.describe() +
                   "; both are kept, because the log was truncated or the bucket has another "
                   "writer. Stop such a writer and restart, or set the partition aside"});
  }
  ONCELOG_TRY_ASSIGN(const std::string directory,
                     keep_stray_segments(step_, records.first, records.end));
  core_.notify(records.cause == Cause::kDifferent ? StoreEvent::Kind::kRemoteDiverged
                                                  : StoreEvent::Kind::kWarning,
               records.describe() + "; the log's records are set aside in " + directory);
  return {};
}

/// Appends continue meanwhile, so the segments are sealed first.
Status StaleLog::keep_deleted_records() {
  const Offset start = stored_.manifest.start;
  // `SyncStep::take` would fail, and each attempt would leave another directory.
  if (state_.local.high_watermark < start) {
    return make_error(ErrorCode::kBusy, "the high watermark has not reached the manifest's start")
        .at(core_.directory())
        .with_offset(start);
  }
  if (state_.list->segments.back()->base_offset() < start) ONCELOG_TRY(step_.log().roll().status());
  ONCELOG_TRY(step_.log().flush());
  ONCELOG_TRY(step_.observe());
  if (!state_.is_tiered || !state_.leader_epoch) return cancelled_error(core_.directory());
  return set_records_aside(false, LocalOnly::kSetAside);
}

/// Makes the log continue the bucket's history, whether it is a backup, a disk snapshot or a
/// replica. The log is truncated before its start rises, and the local manifest is written last. So
/// a crash leaves a prefix of the old log, or the state that `ManifestCopy::needs_restart` reports.
Status StaleLog::adopt_history(const Agreement& agreement, LocalOnly fate) {
  ONCELOG_ASSERT(agreement.kind != Agreement::Kind::kManifestIsOld &&
                 agreement.kind != Agreement::Kind::kManifestIsShort);
  const RemoteManifest& manifest = stored_.manifest;
  const bool is_replaced = agreement.kind != Agreement::Kind::kAgrees;
  TruncationTarget target{manifest.end, TruncationTarget::Kind::kRestore};
  if (is_replaced && !manifest.segments.empty()) {
    ONCELOG_TRY_ASSIGN(UploadedProducers last,
                       read_uploaded_producers(core_, step_.bucket(), manifest));
    ONCELOG_TRY(add_earlier_batches(core_, step_.bucket(), manifest, last.producers));
    target.snapshot = std::move(last.snapshot);
    target.producers = std::move(last.producers);
  }
  // Set the records aside only after the bucket was read above. Otherwise each attempt during an
  // outage would leave another `-stray` directory.
  if (is_replaced || fate != LocalOnly::kDiscarded)
    ONCELOG_TRY(set_records_aside(is_replaced, fate));
  if (is_replaced) {
    const auto truncate = [this](const TruncationTarget& to) {
      return step_.on_shard([&](const Done& done) { core_.truncate(to, done, step_.stop()); });
    };
    if (fate == LocalOnly::kSetAside) ONCELOG_TRY(forget_unproven_start());
    if (state_.local.written_end > manifest.end) ONCELOG_TRY(truncate({manifest.end}));
    ONCELOG_TRY(truncate(target));
    ONCELOG_TRY(step_.observe());
  }
  if (!state_.is_sole && step_.log().offsets().high_watermark < manifest.end)
    ONCELOG_TRY(step_.log().set_high_watermark(manifest.end).status());
  return step_.take(std::max(agreement.start, manifest.start));
}

/// A transaction is uploaded only when it is decided, but its marker may have been lost since.
/// If a transaction's first batches were deleted before the upload began, the bucket may have none
/// of its batches, and then does not show its outcome. If such a transaction also has records past
/// the bucket's end, it gets no marker here: only its coordinator may end it.
Result<std::vector<Buffer>> StaleLog::missing_markers() {
  const RemoteManifest& manifest = stored_.manifest;
  std::vector<Buffer> markers;
  if (manifest.segments.empty()) return markers;
  ONCELOG_TRY_ASSIGN(const LogState state, step_.log().partial_state());
  std::optional<BlockTable> table;
  std::optional<UploadedProducers> uploaded;
  for (const ProducerInfo& producer : state.producers) {
    if (producer.txn_first_offset < 0 || producer.txn_first_offset >= manifest.end) continue;
    if (!table) {
      ONCELOG_TRY_ASSIGN(table, step_.bucket().read_table(manifest.segments.back()));
    }
    const bool is_aborted = std::ranges::any_of(table->aborted, [&](const AbortedRange& txn) {
      return txn.producer_id == producer.producer_id && txn.last_offset >= manifest.end;
    });
    const bool continues =
        !producer.batches.empty() && producer.batches.back().last_offset >= manifest.end;
    if (!is_aborted && continues && producer.txn_first_offset < manifest.start) {
      if (!uploaded) {
        ONCELOG_TRY_ASSIGN(uploaded, read_uploaded_producers(core_, step_.bucket(), manifest));
      }
      if (!has_batch_from(manifest.start, producer.producer_id, uploaded->producers)) continue;
    }
    const EndTxnMarker marker{is_aborted ? ControlType::kAbort : ControlType::kCommit,
                              std::max(producer.coordinator_epoch, 0)};
    markers.push_back(make_end_txn_marker({producer.producer_id, producer.epoch}, marker,
                                          step_.services().io().clock().wall_ms()));
  }
  return markers;
}

}  // namespace oncelog
