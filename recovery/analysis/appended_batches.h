// Continues a read-only load with the batches that were appended since.
// THREADS  any; the call blocks.
#pragma once

#include <functional>
#include <memory>
#include <span>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "recovery/plan/classify.h"
#include "recovery/plan/recover.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

struct AppendedBatchHooks {
  std::function<Result<std::shared_ptr<File>>(const LoadedSegment&)> open;
  std::function<void(Offset segment_base, const ScannedBatch&)> on_batch;
};

/// Stops at the first invalid batch, which the writer may still be writing. Returns false if the
/// new batches or `checkpointed` need a complete analysis. After false or an I/O error, `log` is
/// unusable. REQUIRES: the log has only grown, and `rolled` are the segments after its active one.
Result<bool> load_appended_batches(const AppendedBatchHooks& hooks,
                                   const CheckpointedState& checkpointed,
                                   std::span<const SegmentFiles> rolled, LoadedLog& log);

}  // namespace oncelog
