// Saving what the log can do without: indexes and snapshots of segments that were rolled away from,
// the epoch file, the sidecar, and the recovery point that follows from them.
//
// Nothing here is on the acknowledgement path. Files are written by the executor, from values.
//
// INVARIANTS
//   A snapshot or index is put in place only when the log is durable up to its end. The
//   recovery point passes a segment only after its files are in place.
// THREADS  the shard's driver.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "index/leader_epoch_cache.h"
#include "index/sidecar.h"
#include "recovery/plan/recover.h"
#include "txn/segment/log_segment.h"
#include "txn/segment/segment_claims.h"
#include "txn/shard/file_update.h"
#include "txn/state/log_context.h"
#include "txn/state/log_environment.h"
#include "txn/state/log_metadata.h"

namespace oncelog {

class LogCheckpoints {
 public:
  explicit LogCheckpoints(const LogContext& log);

  /// Starts from what recovery found.
  void load(const LoadedLog& loaded);

  /// A segment that was rolled away from. Its files are written once it is durable.
  struct Seal {
    std::shared_ptr<LogSegment> segment;
    std::shared_ptr<SegmentIndexes> indexes;
    Offset end = 0;                                  ///< base of the next segment
    std::optional<std::vector<std::byte>> snapshot;  ///< at `end`, when state had changed
    SegmentClaim claim;                              ///< set by `add_seal`
  };
  void add_seal(Seal seal);
  /// Starts what has become possible; `active_base` bounds nothing but names the active segment.
  void on_durable(Offset durable_end);
  /// Drops what is not yet written: the log failed or is loaded anew.
  void drop_seals();
  /// Runs `then` once no segment waits for its derived files, or they could not be saved.
  void when_sealed(std::function<void()> then);

  /// Whether state at `map_end` is newer than every snapshot taken.
  bool wants_snapshot(Offset map_end) const { return map_end > last_snapshot_; }
  /// A snapshot at `offset` is on its way to the disk.
  void take_snapshot(Offset offset) { last_snapshot_ = offset; }
  const std::vector<Offset>& snapshots() const { return snapshots_; }
  void add_snapshot_file(Offset offset) { snapshots_.push_back(offset); }
  void forget_snapshot_file(Offset offset) { std::erase(snapshots_, offset); }
  bool has_seals() const { return !seals_.empty(); }

  /// Everything below is durable. After a clean shutdown it covers the active segment, so only the
  /// claims show whether a rolled segment still has derived files to write.
  Offset recovery_point() const { return recovery_point_; }
  /// Where a segment may begin that holds `next` first: behind the last batch, which a cut inside a
  /// batch leaves below the log end. Otherwise offsets would be missing between two segments.
  Offset base_for(Offset next) const { return next == loaded_end_ ? loaded_data_end_ : next; }
  /// Moves the recovery point as far as `durable_end` and the seals allow; true when it moved.
  bool advance_recovery_point(Offset durable_end);

  /// Writes the root's checkpoint files soon (one write for all that changed meanwhile).
  void write_root(Done done = {});
  /// The same with a log start above `current`, the one that readers see: it may be shown once this
  /// was answered with success.
  void save_log_start(Offset current, Offset start, Done done);
  /// Replaces the epoch file soon, with the latest value given.
  void save_epochs(const LeaderEpochCache& epochs, Done done = {});
  /// Writes the epoch file again if its last write failed or is in progress; otherwise succeeds at
  /// once.
  void ensure_epochs_saved(Done done);
  /// The result of the last write of the epoch file.
  const Status& epochs_status() const { return epochs_.last; }
  /// Writes a rolled segment's derived files again if that failed, whatever the cause.
  void retry_seal() {
    if (last_error_) start_seal();
  }
  /// Repeats the writes that failed for lack of descriptors or memory, except the sidecar's.
  void retry_after_shortage();
  /// Replaces the sidecar soon, with the latest value given. `indexes` are those of the segment in
  /// which its checkpoint lies, when that is the active one: what they say of the part below the
  /// checkpoint is saved first, or the next opening would have to read that part for it.
  void save_sidecar(const Sidecar& sidecar, std::shared_ptr<SegmentIndexes> indexes, Done done);

  /// Appends wait for the last `save_sidecar`, so it does not queue behind other logs.
  void expedite_sidecar();

  /// Why the files of a sealed segment could not be written.
  const std::optional<Error>& last_error() const { return last_error_; }

 private:
  void write_epochs(Done done);
  void start_seal();
  bool seal_waits(Offset base) const;
  void finish_seal(const Status& status);
  void tell_sealed();

  const LogEnvironment& env_;
  const LogMetadata& metadata_;
  LogTasks& tasks_;
  SegmentClaims& claims_;
  std::deque<Seal> seals_;
  bool sealing_ = false;
  std::vector<std::function<void()>> seal_waiters_;
  std::size_t log_start_saves_ = 0;  // in progress; the next two are theirs
  Offset log_start_wanted_ = 0;      // the highest
  Offset log_start_saved_ = 0;       // the highest that is durable
  std::vector<Offset> snapshots_;
  Offset last_snapshot_ = 0;
  Offset recovery_point_ = 0;
  Offset durable_end_ = 0;
  // A cut inside a batch leaves a log that ends at the offset asked for, without bytes up to there:
  // offsets in (loaded_data_end_, loaded_end_] prove nothing about the files.
  Offset loaded_data_end_ = 0;
  Offset loaded_end_ = 0;
  /// Work that runs once at a time; whoever asks meanwhile is served by the next run.
  struct Repeated {
    bool running = false;
    bool wanted = false;
    std::vector<Done> waiting;
    Status last;
  };
  void run_repeated(Repeated& repeated, const std::function<void(Done)>& start);
  Repeated root_;
  Repeated epochs_;
  std::string epochs_text_;
  Repeated sidecar_;
  bool is_sidecar_urgent_ = false;  // for its next run
  struct Checkpoint {
    std::vector<std::byte> sidecar;
    std::shared_ptr<SegmentIndexes> indexes;
    Offset base = 0;  // of their segment
    Offset end = 0;   // entries below it are saved
    FileUpdate plan(const std::string& directory) const;
  };
  Checkpoint checkpoint_;
  Offset sealed_base_ = kNoOffset;  // of the last segment that was rolled away from
  std::optional<Error> last_error_;
};

/// The contents of a segment's .index, .timeindex and .txnindex.
std::vector<FileChange> index_file_changes(Offset base_offset, const SegmentIndexes& indexes);

/// Writes one segment's .index, .timeindex and .txnindex and syncs the directory. Blocks.
Status write_index_files(FileSystem& files, const std::string& directory, Offset base_offset,
                         const SegmentIndexes& indexes);

}  // namespace oncelog
