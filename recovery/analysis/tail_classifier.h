// Classifies the end of each run of valid batches (log end, gap, torn tail, holed tail, corruption)
// and plans the truncation or read-only range that follows. The rules are in plan/verdict.h.
// THREADS  one thread. Borrows the plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "recovery/analysis/analysis_mode.h"
#include "recovery/analysis/raised_offset.h"
#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

class TailClassifier {
 public:
  enum class Next : std::uint8_t {
    kSegment,          ///< continue with the next segment
    kAfterDeletedGap,  ///< the same, but everything scanned so far is below the log start
    kResume,           ///< continue in this segment at `position`
    kStop,
  };
  struct Resume {
    Next next = Next::kSegment;
    std::int64_t position = 0;
  };

  TailClassifier(RecoveryPlan& plan, AnalysisMode mode) : plan_(plan), mode_(mode) {}

  /// Call once, before the scan. REQUIRES: the sidecar was compared with the log.
  Status set_floor();
  /// Call for each valid batch; `expected` is the offset after the segment's previous batch.
  void add(const BatchHeader& header, Offset expected);
  /// Call where the scan of segment `i` stopped. A valid batch past that position has a leader
  /// epoch of at least `epoch_min`.
  Result<Resume> classify_chain_end(std::size_t i, const SegmentScanner& scanner,
                                    LeaderEpoch epoch_min);
  /// Call in its place if the segment differs from its summary at a batch that may look valid. The
  /// rest of the segment counts as corrupt.
  Result<Resume> on_changed_header(std::size_t i, const SegmentFault& fault);
  /// Call in its place if the scan stopped at a raised base offset, which no crash explains.
  Result<Resume> on_raised_offset(std::size_t i, const RaisedOffset& raised);
  /// Call after the scan: finalizes the gaps and the last segment.
  void end_of_scan();
  /// Call last: sets the plan's log start and end.
  void end_of_log();

 private:
  bool loss_is_known(std::size_t i, Offset next_offset) const;
  Result<Resume> classify_invalid_batch(std::size_t i, const SegmentScanner& scanner,
                                        LeaderEpoch epoch_min);
  Result<Resume> on_corrupt_header(std::size_t i, const InvalidBatch& invalid,
                                   const TailProbe& probe);
  Result<Resume> on_damage(std::size_t i, const InvalidBatch& invalid, const TailProbe& probe,
                           char rule);
  void on_short_log(Offset lost_from, char rule);
  void plan_truncation(std::size_t i, const InvalidBatch& invalid, bool keep_bytes);
  void close_hole(Offset before);
  void drop_empty_segments_after_gap();
  void drop_compaction_gaps();

  RecoveryPlan& plan_;
  AnalysisMode mode_;
  Offset floor_ = 0;
  std::int64_t window_bytes_ = kUnsyncedUnlimited;
  std::optional<Offset> hole_first_;  // first offset of a corrupt range whose end is not yet known
  bool compacted_ = false;            // offsets are missing as compaction leaves them
  std::vector<OpenSegment> opened_;   // the plan's segments, listed on first use
};

}  // namespace oncelog
