// Maintains a log's `BucketHistory`, and makes a replica that contradicts its bucket wait for it.
//
// THREADS  as SyncStep. Each function REQUIRES that the step has read the manifest.
#pragma once

#include "txn/tiering/sync_step.h"

namespace oncelog {

/// Whether a replica that has not yet agreed with its bucket has another batch in the same leader
/// epoch. If so, `agreement` becomes kLogDiffers.
Result<bool> find_fork(SyncStep& step, Agreement& agreement);

/// Calls `find_fork`, and records the result of the comparison.
Status update_history(SyncStep& step, Agreement& agreement);

}  // namespace oncelog
