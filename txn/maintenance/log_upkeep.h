// What a log does about its own size: retention and compaction. A part of LogCore, which lets it
// in.
//
// INVARIANTS
//   Nothing at or above the high watermark or the recovery point goes (H-046).
//   While the files of a compaction's swap are renamed nothing else renames files of the log.
// THREADS  the shard's driver; what blocks runs on the executor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/compaction.h"
#include "oncelog/result.h"

#include "index/sidecar.h"
#include "txn/compaction/cleanable.h"
#include "txn/compaction/cleaner.h"
#include "txn/datadir/deleted_files.h"
#include "txn/datadir/file_removal.h"

namespace oncelog {

class LogCore;

/// A compaction pass on its way. Whoever made it keeps it until the last step; without it the pass
/// is given up.
struct CompactionRun {
  explicit CompactionRun(const CompactionOptions& asked) : options(asked) {}

  const CompactionOptions options;
  Cleanable range;
  std::size_t pieces_asked = 0;  ///< of the producer table
  LiveProducers producers;
  std::unique_ptr<Cleaner> cleaner;  ///< null: not begun
  /// Of a step that was made while a segment was put in place.
  std::optional<Result<Cleaner::Next>> ahead;
  std::int64_t begun_ns = 0;
  bool outdated = false;  ///< the log was loaded anew: its segments are others now
};

struct CompactionStep {
  bool done = false;
  std::int64_t wait_ns = 0;      ///< the rate is reached: the next step may come so much later
  CompactionResult result = {};  ///< when it is done
};

using CompactionStepDone = std::function<void(Result<CompactionStep>)>;

class LogUpkeep {
 public:
  explicit LogUpkeep(LogCore& log);

  // ---- log_retention.cc
  using SegmentsDone = std::function<void(Result<std::size_t>)>;
  void apply_retention(SegmentsDone done);
  /// Begins to remove files whose delay is over. On a full disk nobody waits for that: a reader who
  /// still has one to open finds that the log begins later.
  void remove_due_files();
  /// The log is closed: removes what goes quickly. The next opening finds the rest.
  void remove_last_files(std::function<void(Status)> done);

  // ---- log_compaction.cc
  using StepDone = std::function<void(Result<CompactionStep>)>;
  /// Does the next step of a pass. kBusy while another pass is under way, and when the segments
  /// were cut or deleted under this one; kPolicyViolation without "compact" in cleanup.policy.
  void compact(const std::shared_ptr<CompactionRun>& run, const StepDone& done);
  bool is_compacting() const { return !running_.expired(); }
  Cleanable cleanable() const;
  bool is_due(const Cleanable& range) const;
  /// How much the log is in need of a pass, to be compared with others; 0: it is not due.
  double compaction_wanted() const;
  /// Names what a swap under way may leave, in a sidecar that has the present segments.
  void list_replaced(Sidecar& sidecar) const;
  /// Whether files of segments below the log start may have kept their names: what tells the log
  /// start must stay then.
  bool left_deleted() const { return left_deleted_; }
  /// The log was loaded anew: recovery has finished what was under way.
  void on_reload();

 private:
  struct Swap {
    CleanedSegment cleaned;
    std::shared_ptr<LogSegment> segment;  // in the list; null: not yet
  };

  bool is_expired(const LogSegment& segment, TimestampMs now_ms) const;
  std::size_t deletable_segments() const;
  void drop_segments(std::size_t count, SegmentsDone done);
  void drop_segments_below(Offset start, std::size_t dropped, const SegmentsDone& done);
  void add_deleted(std::vector<std::string>& paths);
  void publish_list(const std::shared_ptr<SegmentList>& list);
  bool take_due_files();
  void begin_removal();
  void ask_to_remove();
  bool remove_some();
  void end_removal(const Status& status);

  Status check_compaction(const std::shared_ptr<CompactionRun>& run) const;
  void seal_first(std::function<void(Status)> then);
  void choose(const std::shared_ptr<CompactionRun>& run, const StepDone& done);
  void ask_producers(const std::shared_ptr<CompactionRun>& run, const StepDone& done);
  void step(const std::shared_ptr<CompactionRun>& run, const StepDone& done);
  void end_step(const std::shared_ptr<CompactionRun>& run, const Result<Cleaner::Next>& next,
                const StepDone& done);
  std::int64_t due_in_ns(const CompactionRun& run) const;
  void swap_and_step(const std::shared_ptr<CompactionRun>& run, const StepDone& done);
  void save(CleanedSegment cleaned, const StepDone& done);
  std::optional<std::size_t> place_of_sources() const;
  void void_entries(CleanedSegment cleaned, const StepDone& done);
  void begin_swap(CleanedSegment cleaned, const StepDone& done);
  void commit(const StepDone& done);
  void show_cleaned();
  void finish(const StepDone& done);
  void give_up(const Status& why, const StepDone& done);
  void fail(const Error& error, const StepDone& done);
  void end_renaming();
  void finish_pass(const CompactionRun& run, const StepDone& done);

  LogCore& log_;
  DeletedFiles deleted_;
  FileRemoval removal_;  // of those that are due
  bool removing_ = false;
  std::vector<std::function<void(Status)>> removal_waiters_;
  std::weak_ptr<CompactionRun> running_;
  Offset unfinished_base_ = kNoOffset;  // of a group whose files are being written
  std::optional<Swap> swap_;
  bool left_deleted_ = false;
  bool renaming_ = false;  // files of the swap
  std::vector<std::function<void()>> after_renaming_;
};

}  // namespace oncelog
