// The implementation of BatchScanner, which can also skip batches with the segment's indexes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/log_options.h"
#include "oncelog/partition_files.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct OfflineLog;

/// The batches that overlap [`from`, `to`), and whose largest timestamp reaches `from_time`.
struct BatchSelection {
  Offset from = 0;
  Offset to = kUnlimited;
  TimestampMs from_time = kNoTimestamp;
};

/// LIFETIME  the file system must outlive it. Copies share the position.
/// THREADS  one call at a time.
class SegmentFileScanner {
 public:
  // As in BatchScanner.
  static Result<SegmentFileScanner> open(FileSystem& files, const PartitionFile& segment,
                                         const BatchScanOptions& options = {});
  Result<std::optional<SegmentBatch>> next();
  std::optional<InvalidBytes> invalid() const;
  Result<std::int64_t> skip_invalid();

  /// Lets `next` skip batches outside `selection`; it can still return some of them. Uses the
  /// summaries and indexes of `loaded`, which may be null, and otherwise the index files. An entry
  /// that does not lead to a valid batch is ignored, and nothing is skipped after invalid bytes.
  /// REQUIRES: `next` was not called, and there is no `end_position`. Errors: kIo.
  Status select(const BatchSelection& selection, const OfflineLog* loaded);
  std::int64_t skipped_bytes() const;

 private:
  struct State;
  explicit SegmentFileScanner(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

}  // namespace oncelog
