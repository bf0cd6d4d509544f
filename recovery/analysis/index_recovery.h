// Checks each segment's offset, time and transaction index, and decides which are rebuilt.
// THREADS  one thread. Borrows the plan.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "recovery/analysis/analysis_mode.h"
#include "recovery/analysis/segment_build.h"
#include "recovery/plan/index_check.h"
#include "recovery/plan/plan.h"
#include "storage/segment/segment_scanner.h"

namespace oncelog {

/// No derived file can be larger, because positions in a segment have 31 bits.
inline constexpr std::int64_t kDerivedFileBytesMax = std::int64_t{1} << 31;

/// The state of the scan of one segment.
struct SegmentPass {
  explicit SegmentPass(SegmentBuild segment_build) : build(std::move(segment_build)) {}

  /// Feeds the next batch to the rebuilt indexes and to the checks of the files.
  void add(const ScannedBatch& batch);

  SegmentBuild build;
  std::optional<OffsetIndexCheck> offset_check;  ///< empty if the file is missing
  std::optional<TimeIndexCheck> time_check;
  std::vector<AbortedTxn> aborted;                           ///< in marker order
  std::vector<std::pair<Offset, ProducerId>> abort_markers;  ///< ascending
  Offset log_start = 0;  ///< the batches below it are deleted, and do not count as remaining
  /// The first remaining record of each open transaction. Carried from segment to segment.
  std::unordered_map<ProducerId, Offset> open_records;
  /// The same for aborted transactions, by marker offset. No entry if no record remains.
  std::unordered_map<Offset, Offset> aborted_records;
  std::vector<Offset> txn_starts;  ///< the offsets that `open_records` has held, ascending
  bool from_beginning = true;
  bool needs_summary = false;  ///< only its summary shows that the .txnindex is legal
  std::string txn_fault;       ///< why the .txnindex must be rebuilt; otherwise empty
  std::int64_t txn_fault_position = -1;
};

class IndexRecovery {
 public:
  IndexRecovery(FileSystem& files, RecoveryPlan& plan, AnalysisMode mode)
      : files_(files), plan_(plan), mode_(mode) {}

  /// For a sealed segment that the sidecar covers. False: the whole log must be scanned.
  /// With `is_unchanged`, the time index is checked only by its size.
  Result<bool> check_covered_indexes(std::size_t i, bool is_unchanged);
  /// The same for the segment that holds the sidecar's checkpoint.
  Result<bool> check_aborted_at_checkpoint(std::size_t i);
  /// Starts a pass at the first byte of segment `i`.
  Result<SegmentPass> begin_pass(std::size_t i);
  /// Starts a pass at the sidecar's checkpoint, which is in segment `i`.
  Result<SegmentPass> begin_pass_at_checkpoint(std::size_t i);
  /// Call if the next pass does not continue the previous one.
  void skip_segments();
  /// Moves the indexes into the plan and marks those that must be written.
  Status finish_pass(std::size_t i, SegmentPass& pass, bool sealed);
  /// Frees the indexes of earlier segments that are neither written nor served from memory.
  void release_indexes_below(std::size_t i);
  /// Rebuilds the transaction indexes that would count as corrupt without the sidecar.
  void rebuild_indexes_that_need_sidecar();

 private:
  Result<bool> check_aborted(const SegmentPlan& segment, const SidecarSegment& listed, Offset end);
  Result<std::vector<std::byte>> read_derived(const std::string& name) const;
  Result<std::vector<std::byte>> read_index(const std::string& name) const;
  /// Returns the contents of the file.
  template <class Check>
  Result<std::vector<std::byte>> start_check(const std::string& name, Offset base,
                                             std::optional<Check>& check) const;
  Result<std::optional<SegmentBuild>> load_indexes_at_checkpoint(SegmentPlan& segment);
  bool holds_checkpoint(Offset base) const;
  /// kDamaged if the file is oversized or does not decode.
  Result<std::unique_ptr<TxnIndex>> read_txn_index(const std::string& name, Offset base) const;
  Status finish_txn_index(std::size_t i, SegmentPass& pass);
  void replace_txn_index(SegmentPlan& segment, std::unique_ptr<TxnIndex> rebuilt);
  Result<bool> was_removed(Offset offset) const;
  Result<bool> explains_entry(const AbortedTxn& entry, const AbortedTxn& replayed,
                              const SegmentPass& pass) const;
  Result<bool> explains(const TxnIndex& file, const TxnIndex& rebuilt, SegmentPass& pass);
  Result<std::optional<TimestampMs>> last_timestamp_in(const std::string& name) const;

  FileSystem& files_;
  RecoveryPlan& plan_;
  AnalysisMode mode_;
  std::unordered_map<ProducerId, Offset> open_records_;  // between two passes
  bool skipped_batches_ = false;                         // so `open_records_` is incomplete
  /// By position in the plan: the replacements of the files that only their summary confirms.
  std::vector<std::pair<std::size_t, std::unique_ptr<TxnIndex>>> without_sidecar_;
};

}  // namespace oncelog
