// Replaces segments of an open log with their compacted copy.
//
//   sync the copy -> void journal entries -> sidecar with both -> .swap -> publish -> final names
//
// The sidecar lists every segment, so in a log of many small segments several copies share one.
//
// INVARIANTS  Copies are swapped one at a time in
// offset order, because recovery drops every .swap file at or above a .cleaned one.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/append/appender.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/compaction/group_writer.h"
#include "txn/log/compaction/segment_swap.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/maintenance/file_reaper.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

/// The kBusy error of a compaction whose segments are no longer in the log.
Error concurrent_change_error(const std::string& directory);

/// Compacted copies that are saved as ".cleaned" files and wait for their swap.
struct PendingSwaps {
  std::list<CleanedSegment> copies;  ///< ascending
  std::int64_t bytes = 0;            ///< of the copies and their sources
};

class SegmentSwapper {
 public:
  /// The other parts of the log that a swap involves.
  struct Parts {
    DerivedFileWriter& derived_files;
    SidecarBuilder& sidecar;
    LogWriter& writer;
    Appender& appender;
    CheckpointScheduler& checkpoint_scheduler;
    FileReaper& reaper;
  };
  SegmentSwapper(const LogContext& log, const Parts& parts);

  /// Saves `cleaned` and adds it to `pending`, then calls `swap_all` if enough copies are pending.
  /// An error discards them all. REQUIRES, as do the next two: no swap is in progress.
  Task<Status> add(PendingSwaps& pending, CleanedSegment cleaned);
  /// An error before a copy's first rename removes it and the later copies. Any other stops the
  /// log's writer, and recovery completes that swap. REQUIRES: `pending` is not empty.
  Task<Status> swap_all(PendingSwaps pending);
  /// Removes the files of `pending`, then reports the error `why`.
  Task<Status> discard(PendingSwaps pending, Status why);
  /// The bases of copies that were added, and neither renamed nor removed.
  const std::set<Offset>& unswapped_bases() const { return unswapped_bases_; }
  std::set<Offset> take_unswapped_bases() { return std::exchange(unswapped_bases_, {}); }
  /// Recovery has completed or undone a swap in progress.
  void on_reload() {
    ++reloads_;
    sidecar_.end_all_swaps();
    unswapped_bases_.clear();
  }

 private:
  bool is_enough(const PendingSwaps& pending) const;
  std::optional<std::size_t> index_of_sources(const CleanedSegment& cleaned) const;
  Status check_sources(const CleanedSegment& cleaned) const;
  Task<Status> swap_one(CleanedSegment& cleaned, SwapProgress& progress);
  std::shared_ptr<LogSegment> publish(const CleanedSegment& cleaned);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  const SegmentSet& segments_;
  LogGate& gate_;
  DerivedFileWriter& derived_files_;
  SidecarBuilder& sidecar_;
  LogWriter& writer_;
  Appender& appender_;
  CheckpointScheduler& checkpoint_scheduler_;
  FileReaper& reaper_;

  std::uint64_t reloads_ = 0;
  std::set<Offset> unswapped_bases_;
};

}  // namespace oncelog
