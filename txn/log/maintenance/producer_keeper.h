// Saves a log's producers before a deletion removes the batches from which recovery could rebuild
// them. This is the second rule in recovery/analysis/producer_recovery.h.
//
// A full disk never stops the deletion, which is how space is freed. The running log then still has
// its producers, and saves them later.
// THREADS  the shard's driver.
#pragma once

#include <functional>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/task.h"

namespace oncelog {

class ProducerKeeper {
 public:
  ProducerKeeper(const LogContext& log, const DerivedFileWriter& derived_files, LogWriter& writer,
                 CheckpointScheduler& checkpoints)
      : log_(log), derived_files_(derived_files), writer_(writer), checkpoints_(checkpoints) {}

  /// Call before the segments that end at or below `start` are deleted. After an error they must be
  /// kept.
  Task<Status> before_deleting_segments(Offset start);
  /// Whether a truncation inside a batch has left the durable batches ending below `start`.
  bool is_above_batches(Offset start) const;
  /// Call before such an offset is stored. After an error it must not be.
  /// REQUIRES: the log is open and writable, and the caller's admission excludes truncations.
  Task<Status> before_starting_above_batches(Offset start);

 private:
  /// The base offset of the first segment that a deletion up to `start` keeps.
  Offset first_kept(Offset start) const;
  bool loses_sidecar(Offset start) const;

  const LogContext log_;
  const DerivedFileWriter& derived_files_;
  LogWriter& writer_;
  CheckpointScheduler& checkpoints_;
  bool is_writing_ = false;  // a snapshot, which a concurrent deletion may want to write too
  std::vector<std::function<void()>> waiting_;
};

}  // namespace oncelog
