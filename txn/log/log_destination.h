// The target of a log's move to another data directory.
#pragma once

#include <functional>
#include <string>

#include "oncelog/result.h"

#include "txn/log/checkpoint/final_files.h"
#include "txn/log/segment/read_view.h"
#include "txn/log/state/log_environment.h"

namespace oncelog {

struct LogDestination {
  LogPlacement placement;
  std::string directory;
  /// Completes the copy while the log does not change, and commits the move. After an error the log
  /// stays in its old directory. Runs on the executor.
  std::function<Status(const FinalFiles& last, const SegmentList& segments)> place;
  /// Must succeed after `place` before the log resumes in either directory. It is repeated after a
  /// shortage or a full disk, possibly after the move has returned. Runs on the executor.
  std::function<Status()> confirm;
};

}  // namespace oncelog
