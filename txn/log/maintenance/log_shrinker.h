// Keeps a compacted log in proportion to its live state. The store's usual schedule cannot: it
// skips the active segment, and does not know how much of a log is still live.
//
// A log that has outgrown its state is rolled, and compacted until the pass has reached that roll.
//
//   Log                  Its state is               Outgrown at                  Checked by
//   of an internal topic what the last pass left    1/8 more, at least 1 MiB     the store's tick
//   a table's changelog  the table's hint           twice that, at least 2 MiB   `keep_pace`
//
// THREADS  the shard's driver, except where marked.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "txn/log/maintenance/compactor.h"
#include "txn/log/maintenance/file_reaper.h"
#include "txn/log/state/log_context.h"

namespace oncelog {

struct LiveState {
  std::int64_t keys = 0;
  std::int64_t bytes = 0;  ///< as records
};

class LogShrinker {
 public:
  /// About the bytes that a batch header and a marker add to a transaction.
  static constexpr std::int64_t kTransactionBytes = 140;

  /// What the writer of a log knows between two of its transactions.
  struct Hint {
    LiveState live;
    std::int64_t free_bytes = kUnlimited;  ///< of the file system
    bool always_waits = false;
  };

  LogShrinker(const LogContext& log, Compactor& compactor, FileReaper& reaper)
      : log_(log), compactor_(compactor), reaper_(reaper) {}

  /// Makes the store compact this log whenever it has grown, whatever its compaction interval. Any
  /// thread.
  void keep_small() { is_kept_small_ = true; }
  bool is_kept_small() const { return is_kept_small_; }
  /// Whether the store is to start a pass that rolls first.
  bool is_due() const { return is_kept_small_ && is_outgrown(); }

  /// Whether a writer calls `keep_pace`, and so finishes the compactions that a close aborts.
  bool is_paced() const { return hint_ && log_.metadata.options().delete_retention_ms == 0; }
  /// The end of the segments that earlier passes have compacted entirely.
  Offset compacted_end() const;
  /// A writer has read the log, and has found the records `kept` below `end`, the `compacted_end`.
  void on_restored(Offset end, const LiveState& kept);
  /// Starts to compact an outgrown log. `resume` waits for that at three times the state, if space
  /// is short, or if `always_waits`. The log reports a failure as an event.
  void keep_pace(const Hint& hint, const Done& resume);
  /// Call after each pass that another part has started.
  void on_other_pass_ended();

 private:
  std::int64_t bytes_below(Offset end) const;
  std::int64_t compacted_bytes(const LiveState& live) const;
  std::int64_t needed_bytes() const;
  bool is_space_short() const;
  bool is_outgrown() const;
  bool has_obstacle_ended() const;
  void start_or_resume(bool may_start);
  Task<Status> shrink(LiveState live);
  Task<Status> make_room(std::int64_t bytes);
  bool needs_next_pass(const LiveState& live, int number, std::int64_t left);
  void back_off(const CompactionResult& pass, Offset roll, std::int64_t left);
  void warn_of_growth(const std::string& obstacle);
  std::string remedy_for(const std::vector<std::string>& settings) const;

  const LogContext log_;
  Compactor& compactor_;
  FileReaper& reaper_;

  std::atomic<bool> is_kept_small_{false};
  std::optional<Hint> hint_;
  std::int64_t overhead_per_key_ = 0;   // batch headers and markers that compaction has to keep
  std::int64_t stuck_bytes_ = 0;        // that the last passes have left, if far above the state
  std::int64_t stuck_lag_ms_ = 0;       // min.compaction.lag.ms at that time
  bool is_obstacle_temporary_ = false;  // of those passes
  bool is_running_ = false;
  bool has_warned_ = false;
  Done waiter_;
};

}  // namespace oncelog
