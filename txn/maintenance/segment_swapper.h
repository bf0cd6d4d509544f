// Replaces segments of an open log with their compacted copy.
//
//   sync the copy -> void journal entries -> sidecar with both -> .swap -> publish -> final names
//
// INVARIANTS  Retention is paused while the swap renames files.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/result.h"

#include "txn/append/appender.h"
#include "txn/append/log_tail.h"
#include "txn/checkpoint/log_checkpoints.h"
#include "txn/checkpoint/sidecar_builder.h"
#include "txn/compaction/group_writer.h"
#include "txn/maintenance/checkpointer.h"
#include "txn/maintenance/file_reaper.h"
#include "txn/maintenance/retention.h"
#include "txn/segment/segment_set.h"
#include "txn/state/log_context.h"
#include "txn/state/log_environment.h"
#include "txn/state/log_lifecycle.h"
#include "txn/state/log_metadata.h"
#include "txn/state/log_tasks.h"

namespace oncelog {

/// The kBusy error of a compaction whose segments are no longer in the log.
Error changed_meanwhile(const std::string& directory);

class SegmentSwapper {
 public:
  /// The other parts of the log that a swap involves.
  struct Parts {
    LogCheckpoints& checkpoints;
    SidecarBuilder& sidecar;
    LogTail& tail;
    Appender& appender;
    Checkpointer& checkpointer;
    FileReaper& reaper;
    Retention& retention;
  };
  SegmentSwapper(const LogContext& log, const Parts& parts);

  /// An error before the first rename removes the copy. A later one stops the log's writer, and
  /// recovery completes the swap. REQUIRES: no other swap is in progress.
  void replace(CleanedSegment cleaned, const Done& done);
  /// Recovery has completed or undone a swap in progress.
  void on_reload() { forget_swap(); }

 private:
  struct Swap {
    CleanedSegment cleaned;
    std::shared_ptr<LogSegment> segment;  // null until it is in the list
  };

  std::optional<std::size_t> place_of_sources() const;
  void void_entries(CleanedSegment cleaned, const Done& done);
  void begin_swap(CleanedSegment cleaned, const Done& done);
  void commit(const Done& done);
  void show_cleaned();
  void finish(const Done& done);
  void give_up(const Status& why, const Done& done);
  void stop_log(const Error& error, const Done& done);
  void forget_swap();

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  const SegmentSet& segments_;
  LogCheckpoints& checkpoints_;
  SidecarBuilder& sidecar_;
  LogTail& tail_;
  Appender& appender_;
  Checkpointer& checkpointer_;
  FileReaper& reaper_;
  Retention& retention_;

  std::optional<Swap> swap_;
};

}  // namespace oncelog
