// Streams the batches of a source partition, and the records of a batch.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/partition_files.h"

namespace oncelog::tools::migrate {

/// A partition's files and offsets as recovery would load them.
struct LogFiles {
  FileSystem* files = nullptr;
  TopicPartition name;
  std::string path;
  std::vector<PartitionFile> segments;
  Offset log_start = 0;
  Offset log_end = 0;
};

/// All batches up to the log end, including those below the log start. Borrows `log`.
class BatchStream {
 public:
  explicit BatchStream(const LogFiles& log) : log_(log) {}
  /// Null at the end. Valid until the next call. Errors: kDamaged for an invalid batch.
  Result<const SegmentBatch*> next();
  /// The file of the last batch.
  const PartitionFile& segment() const { return log_.segments[opened_ - 1]; }

 private:
  Status check_segment_end() const;

  const LogFiles& log_;
  std::size_t opened_ = 0;
  std::optional<BatchScanner> scanner_;
  std::optional<SegmentBatch> batch_;
};

/// The records of one batch of any magic. Borrows the batch's bytes.
class BatchRecords {
 public:
  Status reset(const SegmentBatch& batch);
  /// Null at the end. Valid until the next call.
  Result<const RecordView*> next();

 private:
  std::optional<RecordReader> reader_;
  std::optional<RecordView> record_;
  Records legacy_;
  std::size_t legacy_index_ = 0;
};

}  // namespace oncelog::tools::migrate
