// Runs a compaction pass over an open log, as one coroutine.
//
//   choose   the cleanable range                                   compaction/cleanable.h
//   collect  the producers whose last batches must be kept
//   step     clean a few megabytes                                 compaction/cleaner.h
//   swap     a finished segment, concurrently with the next step   segment_swapper.h
//   finish   the cleaner checkpoint, then a sidecar with the new segments only
//
// A truncation, deletion or close between two steps ends the pass. So does a corrupt segment, and
// later passes stay below it. The log is idle while a pass waits for its rate limit.
//
// THREADS  the shard's driver; cleaning runs on the maintenance executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "oncelog/compaction.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/log/append/log_writer.h"
#include "txn/log/append/segment_roller.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/compaction/cleanable.h"
#include "txn/log/compaction/cleaner.h"
#include "txn/log/maintenance/checkpoint_scheduler.h"
#include "txn/log/maintenance/compaction_followers.h"
#include "txn/log/maintenance/recent_batch_hasher.h"
#include "txn/log/maintenance/segment_swapper.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"
#include "txn/log/state/log_timer.h"

namespace oncelog {

struct CompactionRequest {
  CompactionOptions options = {};
  bool rolls_first = false;  ///< so that the pass includes the active segment
  /// The pass cancels itself at this monotonic time.
  std::int64_t deadline_ns = kNoDeadline;
  bool has_room =
      false;  ///< the caller has made room for its copies, so a full disk is no obstacle
  std::int64_t map_bytes_min = 0;  ///< raises log.cleaner.dedupe.buffer.size
};

using CompactionDone = std::function<void(Result<CompactionResult>)>;

class Compactor {
 public:
  Compactor(const LogContext& log, DerivedFileWriter& derived_files, LogWriter& writer,
            SegmentRoller& roller, CheckpointScheduler& checkpoint_scheduler,
            SegmentSwapper& swapper);

  /// kBusy during another pass, after a truncation or deletion, or at the deadline;
  /// kPolicyViolation without "compact" in cleanup.policy.
  Task<Result<CompactionResult>> compact(CompactionRequest request);
  Cleanable cleanable(bool drops_undecodable = false) const;
  /// The priority of a pass, for comparison with other logs; 0 if none is due.
  double compaction_wanted() const;
  /// The base offset of the segment that the last `rolls_first` has started.
  Offset last_roll() const { return last_roll_; }
  /// The paths of the files that an unfinished pass was writing.
  std::vector<std::string> unfinished_files() const;
  /// Any thread.
  CompactionFollowers& followers() { return followers_; }

 private:
  /// The state that the functions of one pass share.
  struct Pass {
    Admission admission;
    std::int64_t deadline_ns = kNoDeadline;
    std::int64_t begun_ns = 0;
    bool drops_undecodable = false;
    bool has_room = false;
    std::int64_t map_bytes_min = 0;
    Cleanable range;
    std::unique_ptr<Cleaner> cleaner;
    /// The result of the last cleaning step, until it is acted on.
    std::optional<Result<Cleaner::Next>> ahead;
    PendingSwaps pending;
  };

  Offset compactable_end() const;
  std::optional<CorruptSegment> first_corrupt_segment() const;
  bool is_due(const Cleanable& range) const;
  Status check_compaction(const Pass& run) const;
  Task<Status> seal_first();
  Task<Status> start_cleaner(Pass& run);
  std::int64_t next_step_ns(const Pass& run) const;
  Task<Status> until_next_step(const Pass& run);
  void clean_ahead(Pass& run, const Done& done);
  Task<Result<CompactionResult>> clean_and_swap(Pass& run);
  Error classify_failure(const Pass& run, const Error& error);
  void swap_and_step(Pass& run, const Done& done);
  Task<Result<CompactionResult>> finish_pass(const Pass& run, const Status& corruption);
  Task<Signal> remove_copies(Pass& run, const Status& why);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  const SegmentSet& segments_;
  LogGate& gate_;
  DamageMonitor& damage_;
  BackgroundTasks& background_;
  DerivedFileWriter& derived_files_;
  LogWriter& writer_;
  SegmentRoller& roller_;
  CheckpointScheduler& checkpoint_scheduler_;
  SegmentSwapper& swapper_;
  RecentBatchHasher hasher_;
  CompactionFollowers followers_;

  Offset last_roll_ = kNoOffset;
  Offset unfinished_base_ = kNoOffset;  // of the group whose files are being written
  std::set<Offset> leftover_bases_;     // of earlier passes' files, until a pass has removed them
};

}  // namespace oncelog
