// Keeps segments that a stale log gives up, in a `-stray` directory next to its own.
//
// THREADS  as SyncStep.
#pragma once

#include <string>

#include "txn/tiering/sync_step.h"

namespace oncelog {

/// Durably keeps the segments with the offsets from `first` up to `end`, and returns the new
/// directory. The log is unchanged. REQUIRES: it is flushed, and those segments get no appends.
Result<std::string> keep_stray_segments(SyncStep& step, Offset first, Offset end);

}  // namespace oncelog
