// Reloads an open log from its files: for a truncation, a move, or after a recoverable write error.
//
// The files are changed first. Recovery then rebuilds the state, as it does on open, while appends
// wait.
//
// INVARIANTS
//   An interrupted truncation is completed before the log resumes.
//   I11  the log resumes with a sidecar on disk.
// THREADS  the shard's driver.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "recovery/plan/recover.h"
#include "txn/log/append/append_preparer.h"
#include "txn/log/append/appender.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/final_files.h"
#include "txn/log/log_destination.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/remote/manifest_copy.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"
#include "txn/log/truncation.h"

namespace oncelog {

class LogReloader {
 public:
  /// Gives the recovered state to all parts of the log.
  using Install = std::function<Status(LoadedLog)>;

  struct Parts {
    DerivedFileWriter& derived_files;
    LogWriter& writer;
    Appender& appender;
    AppendPreparer& preparer;
    CheckpointScheduler& checkpoint_scheduler;
    ManifestCopy& copy;
  };

  LogReloader(const LogContext& log, const Parts& parts, Install install);

  Task<Status> truncate(TruncationTarget target, std::stop_token caller);
  /// Completes an interrupted truncation, or else discards unacknowledged data, and reloads.
  Task<Status> recover();
  /// Periodically repeats a reload that failed for lack of descriptors or memory.
  void tick();
  /// Reloads from another directory. `final_files` is called once the log is idle.
  Task<Status> move_to(LogDestination move, std::function<FinalFiles()> final_files);
  /// Counts the finished reloads after a failure, which can drop deferred appends. Any thread.
  std::uint64_t recoveries() const { return recoveries_; }

 private:
  Task<Status> pause();
  bool keeps_batches(const TruncationTarget& target) const;
  Task<Status> truncate_epochs();
  Truncation::Request request_for(const TruncationTarget& target);
  Sidecar idle_state();
  RecoverOptions options_to_reload(Offset end) const;
  Task<Status> complete_truncation();
  Task<Status> truncate_files(Truncation& truncation);
  Task<Status> recover_in_place();
  Task<Status> release_files();
  Task<Result<LoadedLog>> load_after(Status prepared, std::function<Result<LoadedLog>()> load);
  Task<Signal> switch_shard(const LogDestination& move);
  Task<Status> install(Result<LoadedLog> loaded, Offset log_end);
  Status check_first_segment(const LoadedLog& loaded) const;
  bool restore_assigned_epoch(LoadedLog& loaded) const;
  Status end_reload(const Status& status);
  void hide_segments_from(Offset offset);

  LogEnvironment& env_;
  LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  LogGate& gate_;
  SegmentSet& segments_;
  DamageMonitor& damage_;
  DerivedFileWriter& derived_files_;
  LogWriter& writer_;
  Appender& appender_;
  AppendPreparer& preparer_;
  CheckpointScheduler& checkpoint_scheduler_;
  ManifestCopy& copy_;

  const Install install_;
  std::shared_ptr<Truncation> unfinished_truncation_;  // running or interrupted
  std::function<Status()> confirm_move_;               // see LogDestination::confirm
  std::optional<GapFinding> end_gap_;  // below the log end, after a truncation inside a batch
  bool is_recovering_ = false;
  std::atomic<std::uint64_t> recoveries_{0};
  std::int64_t retry_at_ns_ = 0;
};

}  // namespace oncelog
