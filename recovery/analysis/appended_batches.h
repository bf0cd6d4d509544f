// Continues a read-only load with the batches that were appended to the active segment since.
// THREADS  any; the call blocks.
#pragma once

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/recover.h"

namespace oncelog {

/// Stops at the first invalid batch, which the writer may still be writing. Returns false if the
/// new batches or `checkpointed` need a complete analysis. After false or an I/O error, `log` is
/// unusable. REQUIRES: the log has the same segments as at its load, and has only grown.
Result<bool> load_appended_batches(FileSystem& files, const CheckpointedState& checkpointed,
                                   LoadedLog& log);

}  // namespace oncelog
