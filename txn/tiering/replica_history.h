// Compares a replica's records with its bucket's, and maintains its `BucketHistory`.
//
// THREADS  as SyncStep. Each function REQUIRES that the step has read the manifest.
#pragma once

#include "txn/tiering/sync_step.h"

namespace oncelog {

/// Whether a replica has a record that may be committed, and the bucket another one at its offset.
/// If a batch shows that, `agreement` becomes kLogDiffers.
Result<bool> find_fork(SyncStep& step, Agreement& agreement);

/// Whether the start of a manifest without segments would delete records that were never compared,
/// of a replica that has not yet agreed with its bucket. They may be a fork, and no batch is left
/// to show that.
bool would_delete_uncompared(const SyncStep& step);

/// Records the result of the comparison. `is_forked` is that of `find_fork`.
Status update_history(SyncStep& step, const Agreement& agreement, bool is_forked);

}  // namespace oncelog
