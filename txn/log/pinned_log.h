// Open logs as they were at one instant, for a backup of the store. See
// docs/internals/architecture.md#copying-a-store.
//
// THREADS  one thread, outside the shards; calls block.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "txn/log/copy/copy_source.h"
#include "txn/log/log_core.h"

namespace oncelog {

/// From `pin_together` until it is destroyed, retention and compaction keep the log's segments.
class PinnedLog final : public CopySource {
 public:
  /// An error from `is_wanted` ends the copy.
  PinnedLog(FileSystem& files, std::shared_ptr<LogCore> log, std::function<Status()> is_wanted)
      : files_(files), log_(std::move(log)), is_wanted_(std::move(is_wanted)) {}

  /// Chooses the end of each log, so that a copy with an append also has every append that any of
  /// the logs had accepted before it was submitted. Appends wait for no I/O meanwhile.
  static Status pin_together(Shard& control, const std::vector<PinnedLog*>& logs);

  /// Of the copy. After a truncation inside a batch, a log can start past the end of its batches.
  Offset end() const { return std::max(end_.offset, start_.log_start); }
  /// kBusy once the segments are no longer kept.
  Status check_pinned() const;

  Result<SourceLog> describe() override;
  Result<Offset> confirm(const SourceFiles& described) override;
  Status check_wanted() const override { return is_wanted_(); }
  void on_corruption(const SegmentFault& fault) override;

 private:
  // These run on the log's shard.
  void pin(const Done& done);
  void pause();
  void resume();
  Result<SourceLog> describe_pinned() const;

  FileSystem& files_;
  const std::shared_ptr<LogCore> log_;
  const std::function<Status()> is_wanted_;
  Admission pin_;
  Admission pause_;
  Status paused_;
  SourceLog start_;  // the parts of the description that `pause` takes
  LogPosition end_;
};

}  // namespace oncelog
