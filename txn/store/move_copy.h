// Copies an open log into the staging directory of a move.
#pragma once

#include <functional>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"

#include "storage/scheduler/scheduled_files.h"
#include "txn/log/checkpoint/final_files.h"
#include "txn/log/copy/log_copier.h"
#include "txn/log/log_core.h"

namespace oncelog {

class MoveCopy {
 public:
  using IsWanted = std::function<Status()>;

  /// The caller creates, renames and removes `staging_directory`.
  MoveCopy(FileSystem& files, LogCore& log, std::string staging_directory);

  /// Copies most of the log while appends continue. An error from `is_wanted` ends the copy.
  Status copy_ahead(const IsWanted& is_wanted);
  /// Copies the rest. On success the staging directory holds the whole log, durable and checked.
  /// REQUIRES: appends are paused.
  Status complete(const FinalFiles& last, const SegmentList& list);

 private:
  Result<CopyPass> copy(SourceFiles& source, const IsWanted& is_wanted);

  ScheduledFiles files_;
  LogCore& log_;
  LogCopier copier_;
};

}  // namespace oncelog
