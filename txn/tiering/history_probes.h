// Finds out from a few batches whether a log and its bucket have different histories.
#pragma once

#include <set>

#include "oncelog/record_batch.h"

#include "index/leader_epoch_cache.h"
#include "txn/log/remote/bucket.h"

namespace oncelog {

/// The end of the records that the log has compared with `manifest`. That is the end of its `copy`,
/// unless the bucket has since been given another history that ends earlier.
Offset compared_end(const RemoteManifest& copy, const RemoteManifest& manifest);

/// For each leader epoch that both have, the last offset up to which replication takes them to be
/// equal. Only offsets from `first` up to `log_end` are returned.
std::set<Offset> shared_epoch_probes(const LeaderEpochCache& epochs, Offset first, Offset log_end,
                                     const RemoteManifest& manifest);

/// An offset from `first` up to `log_end` whose batch has a later leader epoch than the bucket's,
/// or an earlier one below `committed_end`; otherwise -1. It needs no download.
Offset find_other_epoch(const LeaderEpochCache& epochs, Offset first, Offset committed_end,
                        Offset log_end, const RemoteManifest& manifest);

/// Whether the bucket certainly has another batch at `offset` than `own`. Blocks.
/// Errors: kRemoteUnavailable, kRemoteCorrupt.
Result<bool> has_other_batch(const Bucket& bucket, const RemoteManifest& manifest, Offset offset,
                             const BatchHeader& own);

}  // namespace oncelog
