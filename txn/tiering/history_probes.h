// Finds out from a few batches whether a log and its bucket have different histories.
#pragma once

#include <set>

#include "oncelog/record_batch.h"

#include "index/leader_epoch_cache.h"
#include "txn/log/remote/bucket.h"

namespace oncelog {

/// For each leader epoch that both have, the last offset up to which replication takes them to be
/// equal. Only offsets from `first` up to `log_end` are returned.
std::set<Offset> shared_epoch_probes(const LeaderEpochCache& epochs, Offset first, Offset log_end,
                                     const RemoteManifest& manifest);

/// Whether the bucket certainly has another batch at `offset` than `own`. Blocks.
/// Errors: kRemoteUnavailable, kRemoteCorrupt.
Result<bool> has_other_batch(const Bucket& bucket, const RemoteManifest& manifest, Offset offset,
                             const BatchHeader& own);

}  // namespace oncelog
