// The target of a log's move to another data directory.
#pragma once

#include <functional>
#include <string>

#include "oncelog/result.h"

#include "txn/checkpoint/final_files.h"
#include "txn/segment/read_view.h"
#include "txn/state/log_environment.h"

namespace oncelog {

struct LogDestination {
  struct Placed {
    Status status = {};
    /// After an error: the log is still in its old directory. If false, it is unknown which
    /// directory would be the log after a crash, and the log goes offline.
    bool stays = true;
    /// With `stays`: a step that must succeed before the log resumes there. It is repeated after a
    /// shortage, possibly after the move has returned. Runs on the executor.
    std::function<Status()> undo = nullptr;
  };

  LogPlacement placement;
  std::string directory;
  /// Completes the copy while the log does not change, and durably gives it its final name. Runs
  /// on the executor.
  std::function<Placed(const FinalFiles& last, const SegmentList& segments)> place;
};

}  // namespace oncelog
