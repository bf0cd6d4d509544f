// Rule A: in a cluster, only an operator replaces a leader's committed records that differ from the
// bucket's. See docs/guides/tiered-storage.md#the-two-rules.
//
// A replica cannot know which of two histories is wanted. Its own may come from a snapshot that
// started during an outage, and the bucket's from a clone, or from before a leader gave it up. Both
// can have acknowledged records. So a replica that finds a fork does not wait for the bucket,
// whatever its length. Only `adopt_bucket_history` makes it do that.
//
// The high watermark alone does not say which records are committed, because a follower's lags and
// a crash can lower it. So a differing record counts unless it is both above the high watermark and
// of an earlier leader epoch than the bucket's. That is the tail of a replaced leader, which
// replication would truncate too.
//
// For example, replicas A and B return from snapshots that end at offset 100. The manifest ends at
// 150, and was written in leader epoch 5. Each remembers the first manifest that it reads, and
// awaits the bucket, because it ends below that one. If A is elected in epoch 4, it resigns, and
// the elections repeat. From epoch 5 on, its broker calls `restart_from_remote`, and it leads from
// 150. B's records are a prefix of the bucket's, so it sets nothing aside.
//
// If A and B start during an outage instead, they can append at offset 100, even in epoch 5. Then
// neither lengths nor epochs need show the fork. So until a replica first agrees with the bucket,
// it also compares the last common offset of each leader epoch that both have, above its copy's
// end. Replication takes the logs to be equal up to there.
#include "txn/tiering/replica_history.h"

#include <algorithm>
#include <set>
#include <string>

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

/// The offsets whose batches are compared. Each can download one block.
std::set<Offset> batch_probes(const SyncStep& step, const Agreement& agreement) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  const bool has_other_end = agreement.kind == Agreement::Kind::kLogDiffers && !state.needs_restart;
  if (!has_other_end && !is_unproven_replica(step)) return {};
  std::set<Offset> probes =
      shared_epoch_probes(state.epochs, std::max(state.copy->end, state.local.local_start.offset),
                          state.local.written_end, manifest);
  if (has_other_end && manifest.end <= state.local.high_watermark)
    probes.insert(manifest.last_batch.last_offset);
  return probes;
}

}  // namespace

Result<bool> find_fork(SyncStep& step, Agreement& agreement) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  if (!state.is_replica() || agreement.kind == Agreement::Kind::kManifestIsOld) return false;
  const auto found_at = [&agreement](Offset offset) {
    agreement = {Agreement::Kind::kLogDiffers,
                 "the bucket's history differs from the log's at offset " + std::to_string(offset)};
    return true;
  };
  // A log that has the last uploaded batch also has its leader epochs.
  const bool agrees = agreement.kind == Agreement::Kind::kAgrees;
  if (!agrees || manifest.segments.empty()) {
    const Offset offset =
        find_other_epoch(state.epochs, std::max(state.copy->start, state.local.local_start.offset),
                         state.local.high_watermark, state.local.written_end, manifest);
    if (offset != kNoOffset) return agrees || found_at(offset);
  }
  for (const Offset offset : batch_probes(step, agreement)) {
    ONCELOG_TRY_ASSIGN(const bool differs, differs_at_offset(step, offset));
    if (differs) return found_at(offset);
  }
  return false;
}

bool would_delete_uncompared(const SyncStep& step) {
  const TierState& state = step.state();
  const RemoteManifest& manifest = step.stored().manifest;
  return is_unproven_replica(step) && manifest.segments.empty() &&
         manifest.start > std::max(state.copy->end, state.local.local_start.offset);
}

Status update_history(SyncStep& step, const Agreement& agreement, bool is_forked) {
  const TierState& state = step.state();
  ManifestCopy& copy = step.core().manifest_copy();
  const bool is_unproven = is_unproven_replica(step);
  if (is_forked) copy.require_position_of({});
  BucketHistory history = copy.sync()->history;
  if (is_forked) {
    history = is_unproven ? BucketHistory::kForked : BucketHistory::kChanged;
  } else if (agreement.kind == Agreement::Kind::kAgrees && !would_delete_uncompared(step) &&
             check_start_applies(state, step.stored().manifest, step.bucket()).ok()) {
    history = BucketHistory::kSame;
  } else if (is_unproven || (!state.leader_epoch && history == BucketHistory::kChanged)) {
    history = BucketHistory::kUnknown;
  } else if (state.leader_epoch && history == BucketHistory::kSame) {
    history = BucketHistory::kChanged;
  }
  if (history == copy.sync()->history) return {};
  // A truncation cancels the step, so the result still describes the log.
  return step.on_shard([&](const Done& done) {
    copy.sync()->history = history;
    done({});
  });
}

}  // namespace oncelog
