// Commits the appends of a shard's logs in rounds. commit_pipeline.cc has every step, in order.
//
// THREADS  the shard's driver only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "storage/scheduler/device_cost.h"

namespace oncelog {

class JournalWriter;
class SegmentWriter;

class CommitPipeline {
 public:
  /// When a round runs.
  enum class Start : std::uint8_t {
    kNow,             ///< after the shard's current messages or completions
    kAfterCallbacks,  ///< callers that were just acknowledged can add their next appends first
  };
  struct Driver {
    std::function<void(Start)> schedule;  ///< has `run_round` called once
    std::function<void()> start_io;       ///< passes the submitted requests to the kernel now
    std::function<void()> on_many_syncs;  ///< many logs keep syncing at once; called only once
  };
  /// A log's direct groups that wait for their sync.
  struct DirectBytes {
    std::int64_t all = 0;
    std::int64_t gathered = 0;  ///< of groups that could have grown by waiting
  };

  /// `meter` is that of the shard's device, and outlives this object.
  CommitPipeline(Driver driver, DeviceCostMeter& meter)
      : driver_(std::move(driver)), meter_(meter) {}

  /// Without a journal, every group is routed to its segment.
  void set_journal(JournalWriter& journal) { journal_ = &journal; }
  JournalWriter* journal() const { return journal_; }
  DeviceCostMeter& meter() const { return meter_; }
  void want_round(Start start);
  void run_round();
  /// Called every `kTickMs`. Ends a wait for syncs that have stalled.
  void tick();

  /// Includes the log in the next round. The pipeline refers to it until then, or until `remove`.
  void add(SegmentWriter& log, Start start);
  void remove(SegmentWriter& log);
  /// Routes and starts the log's queued appends without waiting for a round.
  void commit_now(SegmentWriter& log);
  /// The log's direct groups have been synced, or never will be.
  void on_synced(SegmentWriter& log);

 private:
  enum class Route : std::uint8_t { kLaterRound, kJournal, kSegment };

  /// The wait of the groups that are put off because the disk is busy.
  struct Gathering {
    std::int64_t bytes_left = 0;  // to be synced; groups that start later do not add to it
    int ticks = 0;
  };

  void commit_round();
  void index_round();
  void advance_gathering(std::int64_t synced_bytes);
  std::int64_t saving_of_direct(std::int64_t group_bytes) const;
  void gather(std::int64_t saved_bytes);
  void commit(SegmentWriter& log);
  bool is_bulk(const SegmentWriter& log) const;
  Route choose_route(SegmentWriter& log);
  void write_directly(SegmentWriter& log);
  void write_frame();

  const Driver driver_;
  DeviceCostMeter& meter_;
  // As of the start of the round:
  std::int64_t request_bytes_ = DeviceCost().request_bytes();  // the cost of a direct group's sync
  std::int64_t large_bytes_ = DeviceCost().large_bytes();  // a group that is worth its own round
  JournalWriter* journal_ = nullptr;
  std::vector<SegmentWriter*> waiting_;
  std::vector<SegmentWriter*> round_;  // empty between rounds; null for a log that was removed
  bool is_scheduled_ = false;
  bool is_bulk_round_ = false;
  bool is_disk_busy_ = false;     // with earlier rounds, when this one began
  bool is_journal_full_ = false;  // for an earlier group of this round
  std::optional<Gathering> gathering_;
  DirectBytes direct_;  // of all logs
  std::size_t syncing_logs_ = 0;
  std::int64_t crowded_syncs_ = 0;
};

}  // namespace oncelog
