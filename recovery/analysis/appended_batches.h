// Continues a read-only load with the batches that were appended since.
// THREADS  any; the call blocks.
#pragma once

#include <span>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/classify.h"
#include "recovery/plan/recover.h"

namespace oncelog {

/// Stops at the first invalid batch, which the writer may still be writing. Returns false if the
/// new batches or `checkpointed` need a complete analysis. After false or an I/O error, `log` is
/// unusable. REQUIRES: the log has only grown, and `rolled` are the segments after its active one.
Result<bool> load_appended_batches(FileSystem& files, const CheckpointedState& checkpointed,
                                   std::span<const SegmentFiles> rolled, LoadedLog& log);

}  // namespace oncelog
