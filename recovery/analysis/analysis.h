// The read-only half of recovery: builds a RecoveryPlan from a partition directory.
//
// One scan feeds every batch to TailClassifier, IndexRecovery, EpochRecovery and ProducerRecovery,
// each of which fills its part of the plan. The scan starts at the sidecar's checkpoint if the
// sidecar covers everything below it, and otherwise at the first segment. A reader can also have it
// skip segments that Kafka has sealed (trusted_segments.h).
// THREADS  one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "recovery/analysis/analysis_hooks.h"
#include "recovery/analysis/analysis_mode.h"
#include "recovery/analysis/epoch_recovery.h"
#include "recovery/analysis/index_recovery.h"
#include "recovery/analysis/producer_recovery.h"
#include "recovery/analysis/sole_writer_check.h"
#include "recovery/analysis/tail_classifier.h"
#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// Derived files that decode but contradict the log. They are treated as corrupt.
struct DistrustedFiles {
  std::vector<Offset> snapshots;
  bool epochs = false;
};

class Analysis {
 public:
  Analysis(FileSystem& files, const std::string& directory, const CheckpointedState& checkpointed,
           const RecoverOptions& options, AnalysisMode mode);

  /// Call before `run`, which borrows the hooks until it returns. Implies `read_everything`.
  void set_hooks(const AnalysisHooks* hooks) {
    hooks_ = hooks;
    reads_everything_ = true;
  }
  /// Also scans the segments that the sidecar covers.
  void read_everything() { reads_everything_ = true; }
  /// Does not read the last header and the time index of sealed segments whose files are older than
  /// the sidecar. The caller must check them before their first use, as SegmentCache does.
  void defer_sealed_checks() { defers_sealed_checks_ = true; }
  void distrust(const DistrustedFiles& files);
  const RecoveryPlan& plan() const { return *plan_; }

  /// Call once. The plan borrows `files`.
  Result<RecoveryPlanPtr> run();

 private:
  Status list();
  Status open_segments();
  Status read_topic_id();
  Status find_uncached_tails();
  void find_unchanged_segments();
  Result<bool> take_covered_segments(std::size_t first);
  Result<std::size_t> skip_trusted_segments(std::size_t first);
  Status scan();
  Result<bool> scan_segment(std::size_t i, bool at_checkpoint);
  Result<std::optional<SegmentFault>> find_changed_header(std::size_t i);
  void note_undecided(Offset suspect_from);
  Result<std::optional<RaisedOffset>> read_batches(std::size_t i, SegmentScanner& scanner,
                                                   SegmentPass& pass);
  Status check_overlap(std::size_t i, const ScannedBatch& batch) const;
  Status finish_segment(std::size_t i, SegmentPass& pass, bool sealed);
  void finish_report();
  void end_phase(const char* name, std::int64_t files, std::int64_t bytes);

  FileSystem& files_;
  AnalysisMode mode_;
  const AnalysisHooks* hooks_ = nullptr;
  bool reads_everything_ = false;
  bool defers_sealed_checks_ = false;
  Offset unchanged_below_ = 0;         // the segments whose checks are deferred
  std::size_t trust_checked_end_ = 0;  // `skip_trusted_segments` has examined the segments below
  RecoveryPlanPtr plan_;
  TailClassifier tail_;
  IndexRecovery indexes_;
  EpochRecovery epochs_;
  ProducerRecovery producers_;
  SoleWriterCheck sole_writer_;
  const SidecarSegment* recorded_ = nullptr;  // for the current segment, until the scan matches it
  std::int64_t phase_begin_ns_ = 0;
};

using AnalysisObserver = std::function<void(const RecoveryPlan&)>;
/// Passes the plans of this thread's recoveries to `observer`, which may be null, until the next
/// call. Returns the previous observer. For simulations.
const AnalysisObserver* observe_analyses(const AnalysisObserver* observer);

/// As `analyse`, with `Analysis::defer_sealed_checks` if `defers_sealed_checks` is set.
Result<RecoveryPlanPtr> analyse_for_open(FileSystem& files, const std::string& directory,
                                         const CheckpointedState& checkpointed,
                                         const RecoverOptions& options, bool defers_sealed_checks);

}  // namespace oncelog
