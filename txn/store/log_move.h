// Moving a log to another data directory while it is used.
//
//   copy     to `<topic>-<partition>.<id>-future`, as a broker calls it, while appends go on: the
//            segments first, and then again what has come since, until little is left
//   place    appends wait: the rest, what a close would write, the offsets for the data directory;
//            then the copy gets the log's name, durably. From here on it is the log
//   retire   the old directory loses its name, durably, and then the mark goes that the new one has
//            had since the beginning
//
// INVARIANTS  After a crash one of the two is the log. A `-future` directory with the mark is an
// unfinished copy, and goes. Of two directories with the log's name the one with the mark is the
// log: nothing was appended to the other since the copy was complete. A broker refuses to start
// with two. THREADS  the caller's, but for `place`.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/checkpoint/final_files.h"
#include "txn/datadir/data_dir.h"
#include "txn/datadir/partition_directory.h"
#include "txn/log/log_core.h"
#include "txn/store/move_copy.h"

namespace oncelog {

class LogMove {
 public:
  using IsWanted = std::function<Status()>;

  LogMove(Io& io, LogCore& log, DataDir& from, const LogPlacement& to);

  /// Copies and places. `is_wanted` is asked again and again; its error ends the move. With an
  /// error the log is where it was, unless `is_placed` says otherwise.
  Status run(const IsWanted& is_wanted);
  bool is_placed() const { return is_placed_; }
  const std::string& directory() const { return target_; }  ///< the new one
  /// Null unless a failed move could not be rolled back, so that a crash might make the copy the
  /// log. The function completes the rollback, and must succeed before the log is written again.
  std::function<Status()> pending_rollback() const;
  /// REQUIRES: is_placed(). Returns what the old directory is called now: it is to be removed.
  Result<std::string> retire();

 private:
  Status begin();
  LogDestination::Placed place(const FinalFiles& last, const SegmentList& list);
  Status complete(const FinalFiles& last, const SegmentList& list);
  void give_up();

  FileSystem& files_;
  LogCore& log_;
  DataDir& from_;
  const LogPlacement placement_;
  DataDir& to_;
  const std::string id_;
  const std::string source_;
  const std::string target_;
  std::string future_;  // where the copy is made
  std::optional<MoveCopy> copy_;
  bool is_placed_ = false;
  bool is_in_doubt_ = false;  // which of the two directories a crash would leave as the log
};

}  // namespace oncelog
