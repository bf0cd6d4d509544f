// Replaces the placeholders of recent batches with their hashes, before a deletion or a compaction
// makes those batches unreadable. The log then still distinguishes their retries from new records.
//
// By that time the log has usually dropped all but a few batches of each producer from its recent
// ones, so only those few are ever decompressed.
// THREADS  the shard's driver.
#pragma once

#include <span>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/recent_batches.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/task.h"

namespace oncelog {

class RecentBatchHasher {
 public:
  RecentBatchHasher(const LogContext& log, LogWriter& writer, CheckpointScheduler& checkpoints)
      : log_(log), writer_(writer), checkpoints_(checkpoints) {}

  /// Hashes the batches that end below `end`, and saves the sidecar if there were any. A batch that
  /// cannot be read keeps its placeholder. Neither that nor a full disk is an error, because the
  /// caller may be freeing space. After success the log is still open.
  /// REQUIRES: the log is open and writable, and the caller's admission excludes truncations.
  Task<Status> hash_below(Offset end);

 private:
  Task<Status> hash_some(std::span<const RecentBatch> batches);
  Status check_still_open() const;

  const LogContext log_;
  LogWriter& writer_;
  CheckpointScheduler& checkpoints_;
};

}  // namespace oncelog
