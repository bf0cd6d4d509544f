// What becomes of a log when its data directory gets full, has space again or fails, and when the
// log moves to another one. A part of LogCore, which lets it in.
//
// THREADS  the shard's driver, but for what `Move::place` does.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "txn/append/append_op.h"
#include "txn/checkpoint/final_files.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/log_core.h"
#include "txn/segment/read_view.h"
#include "txn/shard/shard.h"

namespace oncelog {

class LogPlace {
 public:
  static bool is_in(const LogCore& log, const DataDir& root) { return log.env_.root == &root; }
  static bool has_failed(const LogCore& log) { return log.state_ == LogCore::State::kFailed; }

  /// Answers an append that needs space in a full directory, and says so. What a coordinator
  /// appends goes on: markers and its own records, without which no transaction would end.
  static bool refuse_on_full_disk(const LogCore& log, AppendOp& op);
  /// A write of such appends alone: the reserve has space for it.
  static void write_markers(LogCore& log, IoRequest request, const Shard::IoDone& done);

  /// The directory got full, or has space again.
  static void on_space_changed(LogCore& log);
  /// The directory has failed: the log takes nothing any more. One that is just being loaded is
  /// left alone: call again.
  static void fail(LogCore& log, const Error& why);

  struct Placed {
    Status status = {};
    /// After an error: the log is where it was. Else nobody knows which directory a crash would
    /// leave as the log, and it takes nothing any more.
    bool stays = true;
  };
  /// Where a log goes, and how its files get there.
  struct Move {
    DataDir* root = nullptr;
    std::string directory;
    /// Completes the copy while nothing changes in the log, and gives it its name, durably. On the
    /// executor.
    std::function<Placed(const FinalFiles& last, const SegmentList& segments)> place;
  };
  /// Has the log loaded anew from there. Appends that come meanwhile wait; readers go on with the
  /// old files. `done` is told why it did not move, or could not be loaded.
  static void hand_over(LogCore& log, const Move& move, const Done& done);
  /// The log was loaded anew: where it lies now.
  static void arrive(LogCore& log);

 private:
  using State = LogCore::State;
  static void hand_over_idle(LogCore& log, const Move& move, const Done& done);
};

}  // namespace oncelog
