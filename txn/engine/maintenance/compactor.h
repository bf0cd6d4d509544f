// Runs a compaction pass over an open log, one step at a time.
//
//   choose   the cleanable range                                   compaction/cleanable.h
//   collect  the producers whose last batches must be kept
//   step     clean a few megabytes                                 compaction/cleaner.h
//   swap     a finished segment, concurrently with the next step   segment_swapper.h
//   finish   the cleaner checkpoint, then a sidecar with the new segments only
//
// A truncation, deletion or close between two steps ends the pass. So does a corrupt segment, and
// later passes stay below it.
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

#include "txn/engine/append/log_tail.h"
#include "txn/engine/checkpoint/derived_file_writer.h"
#include "txn/engine/compaction/cleanable.h"
#include "txn/engine/compaction/cleaner.h"
#include "txn/engine/maintenance/checkpoint_scheduler.h"
#include "txn/engine/maintenance/segment_swapper.h"
#include "txn/engine/segment/segment_set.h"
#include "txn/engine/state/log_context.h"
#include "txn/engine/state/log_environment.h"
#include "txn/engine/state/log_gate.h"
#include "txn/engine/state/log_lifecycle.h"
#include "txn/engine/state/log_metadata.h"
#include "txn/engine/state/log_tasks.h"

namespace oncelog {

/// A compaction pass in progress. The caller keeps it until the last step, or destroys it to cancel
/// the pass.
struct CompactionRun {
  explicit CompactionRun(const CompactionOptions& requested) : options(requested) {}

  const CompactionOptions options;
  Cleanable range;
  std::unique_ptr<Cleaner> cleaner;  ///< null until cleaning starts
  /// The result of the last cleaning step, until it is acted on.
  std::optional<Result<Cleaner::Next>> ahead;
  std::shared_ptr<PendingSwaps> pending = std::make_shared<PendingSwaps>();
  std::optional<Error> corruption;  ///< ended the cleaning; finished groups are still swapped
  std::int64_t begun_ns = 0;
  bool has_discarded = false;  ///< pending copies were discarded; swap no later ones
  Admission admission;         ///< from the first step on

  bool is_outdated() const { return has_discarded || (admission && admission->is_cancelled()); }
};

struct CompactionStep {
  bool done = false;
  std::int64_t wait_ns = 0;      ///< how long the rate limit delays the next step
  CompactionResult result = {};  ///< set if `done`
};

using CompactionStepDone = std::function<void(Result<CompactionStep>)>;

class Compactor {
 public:
  Compactor(const LogContext& log, DerivedFileWriter& derived_files, LogTail& tail,
            CheckpointScheduler& checkpoint_scheduler, SegmentSwapper& swapper);

  /// Runs the next step of a pass. kBusy during another pass, or after a truncation or deletion;
  /// kPolicyViolation without "compact" in cleanup.policy.
  Task<Result<CompactionStep>> compact(std::shared_ptr<CompactionRun> run);
  Cleanable cleanable() const;
  /// The priority of a pass, for comparison with other logs; 0 if none is due.
  double compaction_wanted() const;
  /// Whether enough was appended since the last pass to be worth a roll and another pass.
  bool has_outgrown_live_state() const;
  /// The paths of the files that an unfinished pass was writing.
  std::vector<std::string> unfinished_files() const;

 private:
  Offset compactable_end() const;
  std::optional<CorruptSegment> first_corrupt_segment() const;
  bool is_due(const Cleanable& range) const;
  Status check_compaction(const CompactionRun& run) const;
  Task<Result<CompactionStep>> advance(std::shared_ptr<CompactionRun> run);
  Task<Signal> remove_unfinished(CompactionRun& run);
  Task<Status> seal_first();
  Task<Status> start_cleaner(CompactionRun& run);
  std::int64_t due_in_ns(const CompactionRun& run) const;
  void clean_ahead(CompactionRun& run, const Done& done);
  Task<Result<CompactionStep>> step(CompactionRun& run);
  Error classify_failure(const CompactionRun& run, const Error& error);
  void swap_and_step(CompactionRun& run, const Done& done);
  Task<Error> fail_pass(CompactionRun& run, const Error& error);
  Task<Result<CompactionStep>> finish_pass(const CompactionRun& run);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  const SegmentSet& segments_;
  LogGate& gate_;
  DamageMonitor& damage_;
  DerivedFileWriter& derived_files_;
  LogTail& tail_;
  CheckpointScheduler& checkpoint_scheduler_;
  SegmentSwapper& swapper_;

  Offset unfinished_base_ = kNoOffset;  // of the group whose files are being written
  std::set<Offset> leftover_bases_;     // of earlier passes' files, until a pass has removed them
};

}  // namespace oncelog
