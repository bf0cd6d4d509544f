// Maintains a log's `BucketHistory`, and makes a replica that contradicts its bucket wait for it.
//
// THREADS  as SyncStep. Each function REQUIRES that the step has read the manifest.
#pragma once

#include "txn/tiering/sync_step.h"

namespace oncelog {

/// Whether a replica that has not yet agreed with its bucket has another batch in the same leader
/// epoch. If so, `agreement` becomes kLogDiffers.
Result<bool> find_fork(SyncStep& step, Agreement& agreement);

/// Whether the start of a manifest without segments would delete records of such a replica that
/// were never compared. They may be a fork, and no batch is left to show that.
bool would_delete_uncompared(const SyncStep& step);

/// Calls `find_fork`, and records the result of the comparison.
Status update_history(SyncStep& step, Agreement& agreement);

}  // namespace oncelog
