// Advances the log start offset and deletes segments by age, size or log start, oldest first.
//
// INVARIANTS
//   Nothing at or above the high watermark or the recovery point is deleted, and no segment whose
//   indexes and snapshot are still to be written.
//   The log start is in the data directory's checkpoint file before the first file is renamed, so
//   it never moves back.
//   The producers are saved before their batches are deleted; see ProducerKeeper.
//   A tiered log keeps every segment that its copy of the manifest does not cover.
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <stop_token>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/append/log_writer.h"
#include "txn/log/append/segment_roller.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/maintenance/file_reaper.h"
#include "txn/log/maintenance/producer_keeper.h"
#include "txn/log/maintenance/recent_batch_hasher.h"
#include "txn/log/remote/manifest_copy.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"
#include "txn/log/state/retention_rules.h"

namespace oncelog {

class Retention {
 public:
  using SegmentsDone = std::function<void(Result<std::size_t>)>;

  Retention(const LogContext& log, DerivedFileWriter& derived_files, SidecarBuilder& sidecar,
            LogWriter& writer, SegmentRoller& roller, FileReaper& reaper, ManifestCopy& copy,
            CheckpointScheduler& checkpoints);

  /// Returns the number of deleted segments.
  Task<Result<std::size_t>> apply_retention();
  /// Returns the new log start offset. Does nothing once the upload `caller` is cancelled.
  Task<Result<Offset>> delete_records(Offset offset, std::stop_token caller);
  /// A failed deletion can leave another log start offset in the checkpoint than readers see. This
  /// stores theirs. REQUIRES: the caller's admission excludes retention.
  Task<Status> store_visible_start();
  /// If uploaded first segments are missing locally, the log still records their start, which
  /// would pass for records in Kafka's tiered storage. This raises it to the first segment.
  /// REQUIRES: the same, and the stored settings have given up the records in the bucket.
  Task<Status> give_up_lost_start();
  /// Frees the space of the records below the log start. Returns the next deadline.
  std::int64_t tick();
  /// Does the work of `tick` without its delays, and with `applies_limits` also that of
  /// `apply_retention`.
  Task<Result<std::size_t>> catch_up(bool applies_limits);
  /// Whether a failed deletion may have left segments below the log start on disk.
  bool left_deleted() const { return !unrenamed_.empty(); }
  /// Whether a segment is kept only because the copy of the manifest does not cover it.
  bool awaits_upload() const;
  /// Whether a pass could delete more after a check of the bucket (tiering/retention_check.h).
  bool needs_check() const;
  /// The offset of a producer snapshot without which uploaded segments are kept, or kNoOffset.
  Offset missing_snapshot() const;
  /// Stores that snapshot, which the upload `caller` has built from the segments of `source`.
  Task<Status> save_snapshot(Offset offset, std::vector<std::byte> bytes,
                             std::shared_ptr<const SegmentList> source, std::stop_token caller);
  /// The end of the segments that exceed the local limits, whether or not they can be deleted yet.
  Offset expired_end() const;

 private:
  bool is_expired(const LogSegment& segment, std::int64_t age_max_ms) const;
  bool looks_expired(const LogSegment& segment, std::int64_t age_max_ms) const;
  bool has_deleted_segments() const;
  bool should_roll_deleted() const;
  Offset deletable_end() const;
  std::size_t unneeded_segments(Offset end) const;
  std::size_t deletable_segments(Offset end) const;
  bool should_roll_expired(bool are_others_deletable) const;
  std::size_t expired_segments(Offset end) const;
  Offset retained_start(const RemoteManifest& copy) const;
  Task<Result<Offset>> expire_in_both_tiers();
  Task<Result<Offset>> delete_below(Offset offset);
  Task<Signal> until_sealed();
  Task<Result<std::size_t>> apply_limits();
  Task<Status> free_deleted();
  Task<Result<std::size_t>> drop_deleted_segments();
  Task<Status> finish_failed_renames();
  bool may_defer_start(Offset start) const;
  Task<Status> raise_log_start(Offset start, bool defers_checkpoint = false);

  const LogEnvironment& env_;
  LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  SegmentSet& segments_;
  LogGate& gate_;
  BackgroundTasks& background_;
  DerivedFileWriter& derived_files_;
  SidecarBuilder& sidecar_;
  LogWriter& writer_;
  SegmentRoller& roller_;
  FileReaper& reaper_;
  ManifestCopy& copy_;
  CheckpointScheduler& checkpoints_;
  ProducerKeeper producers_;
  RecentBatchHasher hasher_;

  std::set<Offset> unrenamed_;  // base offsets of unlisted segments whose renames have failed
  std::int64_t free_at_ns_ = kNoDeadline;
};

}  // namespace oncelog
