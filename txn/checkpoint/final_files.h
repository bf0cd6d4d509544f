// What is written beside the batches so that the next opening reads none of them: when a log is
// closed, and when it moves to another data directory.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "txn/datadir/data_dir.h"
#include "txn/segment/log_segment.h"
#include "txn/shard/file_update.h"

namespace oncelog {

struct FinalFiles {
  Offset end = 0;          ///< of the batches; everything below is durable
  Offset active_base = 0;  ///< of the segment that `indexes` are of
  std::shared_ptr<SegmentIndexes> indexes;
  std::optional<std::vector<std::byte>> snapshot;  ///< at `end`; nothing: there is one
  std::string epochs;
  std::vector<std::byte> sidecar;
  Offset log_start = kNoOffset;       ///< for the data directory; none: the files tell it
  Offset high_watermark = kNoOffset;  ///< the same; none: the log moves it itself

  FileUpdate plan(const std::string& directory) const;
  /// Whether the directory already has these files. False if one cannot be read. Blocks.
  bool are_stored(FileSystem& files, const std::string& directory) const;
  /// Blocks; the names are durable when it returns.
  Status write(FileSystem& files, const std::string& directory) const;
  /// Tells the data directory of the log's offsets; it writes them later.
  void tell(DataDir& root, const TopicPartition& name, Offset recovery_point) const;
};

}  // namespace oncelog
