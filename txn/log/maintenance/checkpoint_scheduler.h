// Decides when a log syncs and saves its recovery point, sidecar and high watermark. The files are
// written in txn/log/checkpoint.
//
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "index/sidecar.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/final_files.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class CheckpointScheduler {
 public:
  CheckpointScheduler(const LogContext& log, DerivedFileWriter& derived_files,
                      SidecarBuilder& sidecar, LogWriter& writer);

  /// Starts the periodic work that is due, and returns the next deadline.
  /// REQUIRES: the log is open and writable.
  std::int64_t tick(std::int64_t last_append_ns);
  /// Passes the high watermark to the data directory's next checkpoint.
  /// REQUIRES: the log is open and writable.
  void record_high_watermark();
  /// When `tick` next records it.
  std::int64_t high_watermark_due_ns() const;
  /// Syncs everything accepted so far, and saves a sidecar of it. If `done` is null, the sync
  /// waits for those of other logs.
  void save_sidecar(Done done);
  /// Starts a save if the sidecar takes no more records, or consists mostly of outdated ones.
  void replace_outdated_sidecar();
  /// Has the sidecar saved when the journal next writes the log's tail, unless that is done
  /// earlier.
  void save_with_next_tail() { saves_with_next_tail_ = true; }
  /// The log's tail is being written. `is_early`: the device has spare time.
  void on_tail_requested(bool is_early);
  /// See `DerivedFileWriter::save_sidecar_at_open`.
  Status save_sidecar_at_open(const DerivedFileWriter::WriteChange& write);

  /// The batches after the checkpoint of the stored sidecar.
  struct Backlog {
    std::int64_t file_bytes = 0;  ///< in segment files
    std::int64_t tail_bytes = 0;  ///< in memory; a save has to write them
    /// The part of `file_bytes` that no running save covers; 0 if a save costs more than its scan,
    /// or has failed.
    std::int64_t due_bytes = 0;
  };
  Backlog backlog() const;

  /// REQUIRES: nothing is queued or in flight.
  DerivedFileWriter::Checkpoint make_checkpoint() const;
  /// The same, with sorted producers.
  Sidecar make_sidecar() const;
  /// The files that a close or a move writes. `left_deleted`: segments below the log start may
  /// still be on disk. REQUIRES: nothing is queued or in flight.
  FinalFiles final_files(bool left_deleted);

 private:
  /// After a failure, BackgroundTasks decides when the next save starts.
  bool may_save() const { return !background_.is_failing(BackgroundTask::kCheckpoint); }
  void save_early();
  std::int64_t checkpoint_high_watermark(std::int64_t now_ns);
  std::int64_t estimate_save_bytes() const;
  bool is_save_worthwhile(std::int64_t scan_bytes) const;

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogTasks& tasks_;
  const BackgroundTasks& background_;
  const SegmentSet& segments_;
  DerivedFileWriter& derived_files_;
  SidecarBuilder& sidecar_;
  LogWriter& writer_;

  std::optional<std::int64_t> unsynced_since_ns_;
  std::int64_t last_high_watermark_save_ns_ = 0;
  int running_saves_ = 0;
  bool saves_with_next_tail_ = false;
};

}  // namespace oncelog
