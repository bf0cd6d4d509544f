// Completes the last five batches of each producer after a load that used snapshots.
//
// A snapshot has only a producer's last batch. The earlier ones are searched backwards from there,
// in windows of offsets that double, so the cost depends on their distance and not on the log size.
// If compaction may have removed some, only a full scan finds them, in the older snapshots.
#pragma once

#include <span>

#include "oncelog/file_system.h"
#include "oncelog/log_state.h"
#include "oncelog/result.h"

#include "txn/offline/offline_state.h"

namespace oncelog {

/// Gives the same batches whether or not the load has skipped segments. `producers` are those at
/// the end of the log. Errors: I/O errors; kDamaged for an invalid batch in a skipped segment.
Status complete_cached_batches(FileSystem& files, const OfflineLog& loaded,
                               std::span<ProducerInfo> producers);

}  // namespace oncelog
