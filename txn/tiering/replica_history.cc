// A replica that returns from a snapshot during an outage of the bucket can grow past the bucket's
// end, so its length does not show that it is stale. Until it first agrees with the bucket, two
// findings therefore make it unconfirmed, as a backup is:
//
// - another batch in the same leader epoch;
// - another committed batch at the manifest's end. An uncommitted one is harmless, because its
//   leader has it truncated.
#include "txn/tiering/replica_history.h"

#include <algorithm>
#include <string>

#include "txn/log/remote/switch_record.h"
#include "txn/tiering/history_probes.h"
#include "txn/tiering/same_history.h"

namespace oncelog {
namespace {

bool is_unproven_replica(const SyncStep& step) {
  const BucketHistory history = step.core().manifest_copy().sync()->history;
  return step.state().is_replica() &&
         (history == BucketHistory::kUnknown || history == BucketHistory::kForked);
}

/// Corruption in either tier proves nothing, and must not stop the step that repairs it.
Result<bool> differs_at_offset(const SyncStep& step, Offset offset) {
  const auto compare = [&]() -> Result<bool> {
    FetchBuffer buffer;
    const FetchRequest request{.offset = offset, .bytes_max = 0, .isolation = Isolation::kLogEnd};
    ONCELOG_TRY_ASSIGN(const FetchPage page, step.core().fetch_local(request, buffer));
    if (page.batches().empty() || !page.batches().front().crc_matches()) return false;
    return has_other_batch(step.bucket(), step.stored().manifest, offset,
                           page.batches().front().header());
  };
  Result<bool> differs = compare();
  if (differs.ok()) return differs;
  const ErrorCode code = differs.error().code;
  if (code == ErrorCode::kRemoteCorrupt || code == ErrorCode::kDamaged ||
      code == ErrorCode::kOffsetGap || code == ErrorCode::kOffsetOutOfRange)
    return false;
  return differs;
}

/// The log may be newer than the bucket if it was truncated after it had seen this manifest, or if
/// a leader has given the bucket up during a switch; see `ManifestCopy::awaits_bucket`.
bool may_be_newer_than_bucket(const TierState& state, const RemoteManifest& manifest) {
  if (manifest.serial <= state.copy->serial) return true;
  return (is_switch_record(manifest) || hold_of(*state.copy) != Hold::kNone) &&
         state.epochs.epoch_at(state.local.written_end - 1) > manifest.last_batch.leader_epoch;
}

}  // namespace

Result<bool> find_fork(SyncStep& step, Agreement& agreement) {
  if (!is_unproven_replica(step) || agreement.kind == Agreement::Kind::kManifestIsOld) return false;
  const TierState& state = step.state();
  const Offset first = std::max(state.copy->end, state.local.local_start.offset);
  for (const Offset offset :
       shared_epoch_probes(state.epochs, first, state.local.written_end, step.stored().manifest)) {
    ONCELOG_TRY_ASSIGN(const bool differs, differs_at_offset(step, offset));
    if (!differs) continue;
    agreement = {
        Agreement::Kind::kLogDiffers,
        "the uploaded batch of offset " + std::to_string(offset) + " differs from the log's"};
    return true;
  }
  return false;
}

bool would_delete_uncompared(const SyncStep& step) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  return is_unproven_replica(step) && manifest.segments.empty() &&
         manifest.start > std::max(state.copy->end, state.local.local_start.offset);
}

Status update_history(SyncStep& step, Agreement& agreement) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  ManifestCopy& copy = step.core().manifest_copy();
  const bool is_unproven = is_unproven_replica(step);
  ONCELOG_TRY_ASSIGN(const bool is_forked, find_fork(step, agreement));
  bool differs = is_forked;
  if (is_unproven && !is_forked && agreement.kind == Agreement::Kind::kLogDiffers &&
      !state.needs_restart && manifest.end <= state.local.high_watermark) {
    ONCELOG_TRY_ASSIGN(differs, differs_at_offset(step, manifest.last_batch.last_offset));
  }
  const bool is_stale =
      differs && !copy.is_unconfirmed() && !may_be_newer_than_bucket(state, manifest);
  BucketHistory history = copy.sync()->history;
  if (agreement.kind == Agreement::Kind::kAgrees && !would_delete_uncompared(step) &&
      check_start_applies(state, manifest, step.bucket()).ok()) {
    history = BucketHistory::kSame;
  } else if (is_unproven) {
    history = is_forked ? BucketHistory::kForked : BucketHistory::kUnknown;
  } else if (state.leader_epoch && history == BucketHistory::kSame) {
    history = BucketHistory::kChanged;
  }
  if (!is_stale && history == copy.sync()->history) return {};
  // A truncation cancels the step, so the result still describes the log.
  return step.on_shard([&](const Done& done) {
    copy.sync()->history = history;
    if (!is_stale) return done({});
    copy.set_standing(BucketStanding::kUnconfirmed);
    copy.save_standing(done);
  });
}

}  // namespace oncelog
