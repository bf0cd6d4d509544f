// The recovery plan, which `analyse` builds and `apply` executes. Internal to recovery.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "recovery/plan/classify.h"
#include "recovery/plan/recover.h"
#include "recovery/plan/sidecar_match.h"
#include "recovery/plan/tail_probe.h"

namespace oncelog {

struct SegmentPlan {
  SegmentFiles files;  ///< names as they are before `apply`
  OpenSegment open;
  std::uint64_t device = 0;  ///< FileStat::device of the .log
  SidecarSegment summary;
  Offset next_offset = 0;
  bool has_hole = false;             ///< corruption was skipped; only in a read-only log
  std::int64_t zero_tail_bytes = 0;  ///< after the last batch; they are truncated
  std::int64_t bytes_scanned = 0;
  bool needs_sync = false;
  bool has_durable_size = false;  ///< so no failed sync can have dropped a truncation
  /// Bytes from this position on were not in the page cache, so they were read from the disk.
  std::int64_t on_disk_from = std::numeric_limits<std::int64_t>::max();
  std::unique_ptr<OffsetIndex> offset_index;
  std::unique_ptr<TimeIndex> time_index;
  std::unique_ptr<TxnIndex> txn_index;
  bool released = false;  ///< indexes that are no longer needed were freed
  bool write_offset_index = false;
  bool write_time_index = false;
  bool write_txn_index = false;
  std::string split_from;  ///< the file that holds this piece until `apply` splits it; or empty
  /// Cache of `is_covered_by_a_batch`: the ascending [first, last] offset runs of the batches.
  mutable std::optional<std::vector<std::pair<Offset, Offset>>> offset_runs;
};

struct SplitPiece {
  Offset base_offset = 0;
  std::int64_t position = 0;  ///< of its first byte in the file being split
};

/// A segment with an offset overflow. The first piece keeps the segment's base offset.
struct SplitPlan {
  std::vector<SplitPiece> pieces;
  std::int64_t size = 0;  ///< of the original file
};

/// Truncates `segments[segment]` at `position` and removes all later segments.
struct TruncationPlan {
  std::size_t segment = 0;
  std::int64_t position = 0;
  bool keep_bytes = false;  ///< save the removed bytes in oncelog-damaged-*
  std::string why;
  bool looks_valid = false;  ///< the batch at `position` is corrupt although its CRC matches
};

struct SmallFileFault {
  std::string file;
  std::string what;
  std::size_t note = 0;  ///< its index in `RecoveryReport::notes`
};

struct RecoveryPlan {
  std::string directory;
  RecoverOptions options;
  CheckpointedState checkpointed;
  DirectoryPlan names;
  SidecarFindings sidecar;
  std::vector<SegmentPlan> segments;  ///< all segments, including those that are removed
  std::vector<SplitPlan> splits;      ///< `segments` already lists their pieces
  std::optional<TruncationPlan> truncation;
  std::size_t segments_kept = 0;       ///< length of the prefix of `segments` that is kept
  bool reset_to_log_start = false;     ///< the log ends below its start and restarts empty there
  bool lowers_floor = false;           ///< the log will end below its durable floor
  bool removes_sidecar = false;        ///< it would not describe the recovered log
  bool has_unsaved_times = false;      ///< see LoadedLog
  bool is_start_from_sidecar = false;  ///< see LoadedLog
  std::optional<Error> refusal;        ///< the configured policy forbids opening the log
  bool read_only = false;
  std::vector<DamagedRange> damaged;
  /// Intact offsets before those ranges, in transactions whose marker may be in one. Ascending.
  std::vector<DamagedRange> undecided;
  /// Found below the sidecar's checkpoint. Only index entries are missing because of it.
  std::optional<SegmentFault> unindexed_corruption;
  StoredSidecar stored_sidecar;  ///< set if the scan starts at the sidecar's checkpoint

  Offset deleted_below = 0;  ///< segments below it were deleted and reappeared after a crash
  Offset log_start = 0;
  Offset log_end = 0;
  ProducerState producers;
  LeaderEpochCache epochs;
  std::optional<LeaderEpochCache> epochs_on_disk;  ///< empty if the file is missing or corrupt
  std::vector<SmallFileFault> small_file_faults;
  bool write_epochs = false;
  std::optional<Uuid> topic_id;
  bool write_topic_id = false;                             ///< set only by a repair
  std::map<Offset, std::vector<std::byte>> new_snapshots;  ///< encoded
  bool requires_snapshots = false;        ///< a failed write of one fails a repair or a backup
  std::vector<Offset> snapshots;          ///< snapshots to keep
  std::vector<Offset> snapshot_removals;  ///< snapshots to remove
  /// Snapshots that can describe this log: those at a segment's base offset, and the highest other
  /// one if it is in or after the last segment, as a clean close leaves it. The rest are stray.
  std::vector<Offset> state_snapshots;
  RecoveryReport report;

  std::string path_of(const std::string& name) const { return directory + '/' + name; }
  /// Whether the batch ends below the checkpointed log start offset. The leader epoch history does
  /// not cover such a batch, so the next one may have a lower epoch or none.
  bool is_deleted(const BatchHeader& header) const {
    return header.last_offset() < checkpointed.log_start.value_or(0);
  }
  /// The number of segments whose base offset is at most `offset`.
  std::size_t segments_up_to(Offset offset) const;
  /// Whether segment `i`, which leaves the log, is renamed to oncelog-damaged-* instead of deleted.
  bool sets_aside(std::size_t i) const;
  bool is_state_snapshot(Offset offset) const;
  /// Whether the log may end below its checkpointed high watermark without being corrupt: oncelog
  /// wrote it with Durability::kWritten and did not close it. `is_written_replica` says how it was
  /// written if there is no sidecar, without which the files look like those of Kafka.
  bool may_lack_unsynced_tail(bool is_written_replica = false) const;
  /// Whether a valid batch holds the offset; reads the headers of a segment at most once.
  Result<bool> is_covered_by_a_batch(Offset offset) const;
};

/// Converts a plan to the log that it describes. File names are those currently in the plan.
LoadedLog to_loaded_log(RecoveryPlan&& plan);

}  // namespace oncelog
