// An open log as the source of a copy.
#pragma once

#include <cstdint>

#include "oncelog/result.h"

#include "txn/log/copy/copy_source.h"
#include "txn/log/log_core.h"

namespace oncelog {

/// Describes the written part of `segments`, without `other_files`.
/// REQUIRES: called by the shard's driver, or while the log is paused.
SourceFiles describe_segments(FileSystem& files, const LogCore& log, const SegmentList& segments);

/// Like `describe_segments`, for a log that may be truncated or reloaded during the copy.
/// REQUIRES: called by the shard's driver. `log` outlives the result.
SourceFiles describe_running_log(FileSystem& files, const LogCore& log);

/// For a backup: each description rolls the log and ends at the new segment.
///
/// THREADS  one thread, outside the shard; calls block.
class OpenLogSource final : public CopySource {
 public:
  OpenLogSource(FileSystem& files, LogCore& log) : files_(files), log_(log) {}

  Result<SourceLog> describe() override;
  Result<Offset> confirm(const SourceFiles& described) override;
  void on_corruption(const SegmentFault& fault) override;

 private:
  Result<SourceLog> describe_below(Offset end) const;

  FileSystem& files_;
  LogCore& log_;
  std::uint64_t descriptions_ = 0;
  Admission admission_;  // from the last description on
};

}  // namespace oncelog
