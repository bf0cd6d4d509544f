// The changes that one truncation makes to a log's files and offset checkpoints.
//
// The steps are declared in their order. Each can be repeated after a failure.
//
// INVARIANTS  The checkpoints and the sidecar are rewound before any batch is removed. After a
// crash neither refers to removed data, and recovery scans only the batches that were to be
// removed. THREADS  one at a time; the steps that take a FileSystem block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/leader_epoch_cache.h"
#include "index/sidecar.h"
#include "recovery/apply/writable_segment.h"
#include "recovery/plan/recover.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/segment/log_segment.h"
#include "txn/shard/file_update.h"

namespace oncelog {

struct TruncationTarget {
  enum class Kind : std::uint8_t {
    kSuffix,   ///< remove the batches from `offset` on
    kAll,      ///< remove all records, and restart at `offset`
    kRestore,  ///< as kAll, but keep the copy of the manifest
  };
  Offset offset = 0;
  Kind kind = Kind::kSuffix;
  ProducerList producers = {};           ///< for kRestore, at `offset`
  std::vector<std::byte> snapshot = {};  ///< the same, encoded; empty if there is none
};

class Truncation {
 public:
  /// The request, and the state of the log, which is idle and synced.
  struct Request {
    TopicPartition name;
    std::string directory;
    TruncationTarget target;
    bool restarts = false;  ///< delete all segments and start an empty one
    Sidecar state;
    std::optional<Offset> stored_log_start;         ///< see DataDir::stored_log_start
    std::shared_ptr<const SegmentIndexes> indexes;  ///< of the active segment
    std::vector<UnsavedAborts> unsaved_aborts;
    LeaderEpochCache epochs;
    std::vector<GapFinding> gaps;
    Offset high_watermark = 0;
    RecoverOptions options;
  };

  explicit Truncation(Request request) : request_(std::move(request)) {}

  Offset offset() const { return request_.target.offset; }
  TruncationTarget::Kind kind() const { return request_.target.kind; }
  /// `plan` also sets this if the files are corrupt and only deleted records would be kept.
  bool restarts() const { return request_.restarts; }

  /// Only reads. Once it has succeeded it does nothing, because the files may have changed.
  Status plan(FileSystem& files);
  /// Whether a table uses the log. Call `mark_for_table` then, before any record is removed.
  bool has_table() const { return has_table_; }
  Status mark_for_table(FileSystem& files) const;
  /// Whether the new sidecar needs `aborts_update`.
  bool has_unsaved_aborts() const { return !restarts() && !request_.unsaved_aborts.empty(); }
  FileUpdate aborts_update() const {
    return txn_index_update(request_.directory, request_.unsaved_aborts);
  }
  void on_aborts_saved() { request_.unsaved_aborts.clear(); }
  /// The caller then writes the checkpoints.
  void prepare_checkpoints(DataDir& data_dir) const;
  /// Recovery takes a gap between segments for a loss if it is past the sidecar's checkpoint and
  /// batches follow it. The sidecar is therefore rewound by one gap at a time.
  bool has_gap() const { return rewinds_sidecar_ && !bases_after_gaps_.empty(); }
  Status truncate_to_last_gap(FileSystem& files);
  /// Empty once `load` has been called.
  FileUpdate file_update(TailReaders readers) const;
  /// Returns whether the caller has to write the checkpoints again.
  bool finish_checkpoints(DataDir& data_dir) const;
  /// `device` is that of the data directory.
  Result<LoadedLog> load(FileSystem& files, std::uint64_t device);

 private:
  Status plan_rewind(FileSystem& files);
  void plan_restart();
  /// Whether the steps before `file_update` have succeeded.
  bool is_ready_for_update() const { return result_ && !has_unsaved_aborts() && !has_gap(); }
  /// Whether only deleted records remain, so that the log restarts empty at its start offset.
  bool ends_below_start() const;
  ProducerState kept_producers() const;
  /// The limit of unsynced bytes while the files are changed.
  std::int64_t interim_unsynced_bytes() const;
  void add_removals(const SidecarCheckpoint& end, FileUpdate& update) const;
  FileUpdate rewind_update(const Sidecar& state, const SegmentIndexes& indexes,
                           TailReaders readers) const;
  FileChange epoch_file() const;
  /// The log start offset while the files are changed.
  Offset interim_log_start() const;
  /// The checkpoint entry for a log start offset.
  std::optional<Offset> entry_for(Offset log_start) const;

  Request request_;
  bool has_table_ = false;         // see table_marks.h
  std::optional<Sidecar> result_;  // this and the next five are set by `plan`
  SegmentIndexes indexes_;
  std::vector<Offset> removed_segments_;  // descending
  std::vector<Offset> removed_snapshots_;
  std::vector<Offset> bases_after_gaps_;  // of removed segments, ascending
  bool rewinds_sidecar_ = false;          // otherwise it is absent while the segments change
  bool are_files_changed_ = false;
};

/// Saves `state` if `outcome` is kDamaged. The next load knows only the stored summaries, and would
/// accept a newer segment that has lost batches or has a changed header. Blocks.
/// REQUIRES: the batches of `state` are durable.
Status save_summaries_if_damaged(const Status& outcome, FileSystem& files,
                                 const std::string& directory, const Sidecar& state);

}  // namespace oncelog
