// Writes a log's derived files: the indexes and producer snapshots of sealed segments, the leader
// epoch file and the sidecar. Also advances the recovery point, which depends on them.
//
// The executor writes the files from captured state. An append waits for them only when the sidecar
// must list its segment first (I11).
//
// INVARIANTS
//   A snapshot or index is put in place only when the log is durable up to its end. The
//   recovery point passes a segment only after its files are in place, and a batch only after
//   the epoch file has its leader epoch.
//   A sidecar is put in place only after the .txnindex entries that it counts. Recovery would need
//   the whole log to rebuild them.
//   Recovery rebuilds only the snapshots from the sidecar's checkpoint on. So a sidecar is put in
//   place only after the snapshots below its checkpoint.
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "index/leader_epoch_cache.h"
#include "index/sidecar.h"
#include "index/sidecar_file.h"
#include "recovery/plan/recover.h"
#include "storage/base/cache_line.h"
#include "txn/log/segment/log_segment.h"
#include "txn/log/state/background_tasks.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_gate.h"
#include "txn/log/state/log_metadata.h"
#include "txn/shard/file_update.h"

namespace oncelog {

/// A segment whose .txnindex may lack entries of its summary.
struct UnsavedAborts {
  SidecarSegment summary;
  std::shared_ptr<const SegmentIndexes> indexes;
};

class DerivedFileWriter {
 public:
  explicit DerivedFileWriter(const LogContext& log);

  /// Resets the state to that of a recovered log. REQUIRES: no task of the log is running.
  void load(const LoadedLog& loaded);

  /// A sealed segment. Its derived files are written once it is durable.
  struct Seal {
    std::shared_ptr<LogSegment> segment;
    std::shared_ptr<SegmentIndexes> indexes;
    Offset end = 0;                                ///< base of the next segment
    std::shared_ptr<const ProducerCopy> snapshot;  ///< at `end`, if producer state changed
    bool has_successor = true;                     ///< the next segment's file exists
    Admission admission;                           ///< set by `add_seal`
  };
  void add_seal(Seal seal);
  /// The last seal has its successor now.
  void on_segment_created() {
    if (!seals_.empty()) seals_.back().has_successor = true;
  }
  /// Starts the writes that waited for the segment files to be durable up to `durable_end`.
  void on_durable(Offset durable_end) {
    if (durable_end != durable_end_ || !seals_.empty()) follow_durable_end(durable_end);
  }
  /// Discards the pending seals, because the log failed or is being reloaded.
  void drop_seals();
  /// Runs `then` once no segment below `end` waits for its derived files, or they could not be
  /// saved.
  void when_sealed(std::function<void()> then, Offset end = kUnlimited);

  /// Whether state at `map_end` is newer than every snapshot taken.
  bool wants_snapshot(Offset map_end) const { return map_end > last_snapshot_; }
  /// Records that a snapshot at `offset` was taken and will be written.
  void take_snapshot(Offset offset) { last_snapshot_ = offset; }
  const std::vector<Offset>& snapshots() const { return snapshots_; }
  void add_snapshot_file(Offset offset);
  void forget_snapshot_file(Offset offset) { std::erase(snapshots_, offset); }
  bool has_seals() const { return !seals_.empty(); }

  /// Everything below is durable. After a clean shutdown it covers the active segment, so only the
  /// gate shows whether a rolled segment still has derived files to write.
  Offset recovery_point() const { return recovery_point_; }
  /// The base offset for a new segment whose first offset is `next`. After a truncation inside a
  /// batch, the data ends below the log end. The segment then starts there, to avoid a gap.
  Offset base_for(Offset next) const { return next == loaded_end_ ? loaded_data_end_ : next; }
  /// Advances the recovery point as far as `durable_end` and the pending seals allow. Returns
  /// whether it advanced.
  bool advance_recovery_point(Offset durable_end);

  /// Schedules a write of the data directory's offset checkpoints. Requests are coalesced.
  void write_offset_checkpoints(Done done = {});
  /// Checkpoints the log start offset `start`. Readers see `current`, and may be shown `start` only
  /// after this succeeds.
  void save_log_start(Offset current, Offset start, Done done);
  /// The same by an append to the sidecar, which leaves the data directory's file to a later write.
  /// If the append fails, it calls `save_log_start`.
  void append_log_start(Offset start, Done done);
  /// The highest start offset that a failed append may have left in the sidecar.
  Offset failed_log_start() const { return starts_.failed; }
  /// Schedules a write of the epoch file. The latest value wins.
  void save_epochs(const LeaderEpochCache& epochs, Done done = {});
  /// Writes the epoch file again if its last write failed or is in progress; otherwise succeeds at
  /// once.
  void ensure_epochs_saved(Done done);
  bool has_saved(const LeaderEpochCache& epochs) const {
    return are_epochs_saved() && epochs_text_ == epochs.encode();
  }
  /// Whether the last write of the epoch file has ended and succeeded.
  bool are_epochs_saved() const { return epochs_.last.ok() && !epochs_.running; }
  /// The result of the last write of the epoch file.
  const Status& epochs_status() const { return epochs_.last; }
  /// The epoch file was saved among the files of a close.
  void on_final_epochs_saved() { epochs_.last = {}; }
  /// Starts to write a rolled segment's derived files, even if the last attempt has failed.
  void retry_seal();
  struct Checkpoint {
    Sidecar sidecar;  ///< without producer state
    CapturedProducers producers;
    /// Of the active segment, or null. Their entries below the checkpoint are saved too, so that
    /// the next open need not scan that part to rebuild them.
    std::shared_ptr<SegmentIndexes> indexes;
  };
  /// Schedules a write of the sidecar. The latest value wins.
  void save_sidecar(Checkpoint checkpoint, Done done);
  /// Whether the segment's .txnindex may lack entries of this summary.
  bool has_unsaved_aborts(const SidecarSegment& segment) const;
  /// The segments whose .txnindex must be saved before `sidecar`, ascending.
  std::vector<UnsavedAborts> unsaved_aborts(const Sidecar& sidecar) const;
  using WriteChange = std::function<Status(const FileChange&)>;
  /// Saves the sidecar before the log is served, on the thread that opens it. Blocks.
  Status save_sidecar_at_open(const Sidecar& sidecar, const SegmentIndexes* indexes,
                              const WriteChange& write);

  /// Appends wait for the last `save_sidecar`, so it does not queue behind other logs.
  void expedite_sidecar();
  const StoredSidecar& stored_sidecar() const { return stored_sidecar_; }
  /// Has the next save replace the file instead of appending to it.
  void replace_sidecar_next() { stored_sidecar_.bytes = 0; }

  /// Why the files of a sealed segment could not be written.
  const std::optional<Error>& last_error() const { return last_error_; }

 private:
  using Snapshots = std::map<Offset, std::shared_ptr<const ProducerCopy>>;

  void write_epochs(Done done);
  void follow_durable_end(Offset durable_end);
  void start_seal();
  void cover_sealed_segments();
  Snapshots unsaved_snapshots_below(Offset end) const;
  void finish_seal(const Status& status);
  void notify_seal_waiters(Offset sealed_end = kUnlimited);

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  const LogLifecycle& lifecycle_;
  const SegmentSet& segments_;
  LogTasks& tasks_;
  LogGate& gate_;
  BackgroundTasks& background_;
  bool sealing_ = false;
  std::vector<std::pair<Offset, std::function<void()>>> seal_waiters_;
  std::size_t log_start_saves_ = 0;  // in progress; the next two fields describe them
  Offset log_start_wanted_ = 0;      // the highest requested
  Offset log_start_saved_ = 0;       // the highest that is durable
  std::vector<Offset> snapshots_;
  Offset last_snapshot_ = 0;
  Offset recovery_point_ = 0;
  Offset sealed_end_ = 0;  // the segments below it have their derived files
  // After a truncation inside a batch, the log ends at the requested offset but its data ends
  // earlier. Offsets in (loaded_data_end_, loaded_end_] therefore prove nothing about the files.
  Offset loaded_data_end_ = 0;
  Offset loaded_end_ = 0;
  /// A write with one run at a time. The next run serves all requests made during the current one.
  struct CoalescedWrite {
    bool running = false;
    bool wanted = false;
    std::vector<Done> waiting;
    Status last;
  };
  void run_coalesced(CoalescedWrite& write, const std::function<void(Done)>& start);
  CoalescedWrite offset_checkpoints_;
  CoalescedWrite epochs_;
  std::string epochs_text_;
  CoalescedWrite sidecar_;
  bool is_sidecar_urgent_ = false;     // for its next run
  bool is_checkpoint_wanted_ = false;  // likewise
  /// The log start offsets of `append_log_start`. A checkpoint can be older than they are, so every
  /// run of `sidecar_` saves `running`.
  struct AppendedStarts {
    Offset wanted = 0;   // by the next run
    Offset running = 0;  // at least `saved`
    Offset saved = 0;
    Offset failed = 0;
    bool is_alone = false;  // the run has no checkpoint
  };
  AppendedStarts starts_;
  void run_sidecar_write();
  void write_start(const Done& ended);
  void write_checkpoint(const Done& ended);
  Done after_seal_;  // ends a run of `sidecar_` that waits for the running seal
  StoredSidecar stored_sidecar_;
  /// A base offset and a count. All .txnindex entries up to that one are durable.
  std::pair<Offset, std::uint32_t> saved_aborts_;
  std::shared_ptr<Checkpoint> checkpoint_;  // for the next run of `sidecar_`
  std::optional<Error> last_error_;
  alignas(kCacheLineBytes) std::vector<Seal> seals_;  // an append reads the members from here on
  Offset durable_end_ = 0;
};

/// The contents of a segment's .index, .timeindex and .txnindex.
std::vector<FileChange> index_file_changes(Offset base_offset, const SegmentIndexes& indexes);

/// Has no stage if `segments` is empty.
FileUpdate txn_index_update(const std::string& directory,
                            const std::vector<UnsavedAborts>& segments);
/// `text` is an encoded LeaderEpochCache.
FileChange epoch_file_change(const std::string& text);

/// Writes one segment's .index, .timeindex and .txnindex and syncs the directory. Blocks.
Status write_index_files(FileSystem& files, const std::string& directory, Offset base_offset,
                         const SegmentIndexes& indexes);

}  // namespace oncelog
