// Assigns accepted batches to segments, and rolls to new segments.
//
// A roll is decided when a batch is accepted. Its file is created when the writer reaches it, so
// several rolls may be pending. With a journal, the writer can *stage* the roll instead: the
// segment becomes active at once, and its file is created after the previous one is synced.
//
// Appends do not wait for a staged roll. They do wait for an explicit roll, a roll past an offset
// gap, and a roll that is decided while the previous one is unfinished.
//
// THREADS  the shard's driver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "storage/base/ring_queue.h"
#include "txn/log/append/append_op.h"
#include "txn/log/append/append_placer.h"
#include "txn/log/append/log_writer.h"
#include "txn/log/checkpoint/derived_file_writer.h"
#include "txn/log/checkpoint/sidecar_builder.h"
#include "txn/log/segment/segment_set.h"
#include "txn/log/state/log_context.h"
#include "txn/log/state/log_environment.h"
#include "txn/log/state/log_lifecycle.h"
#include "txn/log/state/log_metadata.h"
#include "txn/log/state/log_tasks.h"

namespace oncelog {

class SegmentRoller {
 public:
  /// A segment that accepts batches and has no file yet.
  struct RolledSegment {
    std::shared_ptr<LogSegment> segment;
    std::shared_ptr<SegmentIndexes> indexes;
    std::shared_ptr<const ProducerCopy> snapshot;  ///< producer state at its base, if changed
    std::function<void(Result<Offset>)> done;      ///< of an explicit roll
    /// Producer state at its base, if the sidecar must list the segment before its first byte.
    std::unique_ptr<CapturedProducers> sidecar_state;
  };

  SegmentRoller(const LogContext& log, DerivedFileWriter& derived_files, SidecarBuilder& sidecar,
                LogWriter& writer);

  /// Continues in the active segment of a recovered log.
  void load();
  /// Starts a new segment unless the current one is empty. Returns the active base offset.
  void roll(std::function<void(Result<Offset>)> done);
  void roll_for(const AppendOp& op, std::int64_t bytes);
  /// Accounts for one batch. Returns whether it gets an index entry.
  bool place(const BatchHeader& header) { return placer_.place(header, hot_.index_interval_bytes); }
  /// Starts loading the indexes in three steps, for a batch that gets an entry.
  void prefetch_indexes(int step) const;
  const AppendPlacer& placer() const { return placer_; }
  void add_aborted(const AbortedTxn& txn) { accept_indexes_->txn->append(txn); }

  /// The writer has reached the oldest pending roll.
  void on_roll_needed(Offset base);
  std::shared_ptr<TailFile> on_roll_staged(Offset base);
  /// The sealed segment of a staged roll, whose file may be incomplete; otherwise null.
  const std::shared_ptr<LogSegment>& unfinished_segment() const { return unfinished_; }
  /// The writer has failed: returns the rolls that it will not reach.
  RingQueue<RolledSegment> take_pending() { return std::exchange(rolled_to_, {}); }

 private:
  bool must_be_listed(Offset base) const;
  void start_segment(Offset base, bool may_defer);
  void finish_roll(Result<std::shared_ptr<File>> file);
  void enter_segment(Result<std::shared_ptr<File>> file);
  void finish_staged_roll(Result<std::shared_ptr<File>> file);
  std::shared_ptr<TailFile> activate(RolledSegment& rolled, const std::shared_ptr<File>& file);

  const HotState& hot_;
  const LogEnvironment& env_;
  AppendPlacer placer_;
  std::shared_ptr<SegmentIndexes> accept_indexes_;  // of the segment that accepts batches

  const LogMetadata& metadata_;
  LogLifecycle& lifecycle_;
  LogTasks& tasks_;
  SegmentSet& segments_;
  DerivedFileWriter& derived_files_;
  SidecarBuilder& sidecar_;
  LogWriter& writer_;

  RingQueue<RolledSegment> rolled_to_;
  std::shared_ptr<LogSegment> unfinished_;
  LogGate& gate_;
};

}  // namespace oncelog
