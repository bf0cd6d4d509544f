// The derived files that let the next open skip reading batches. They are written when a log is
// closed, moved or copied.
#pragma once

#include <memory>
#include <string>

#include "oncelog/io.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

#include "index/sidecar.h"
#include "txn/datadir/data_dir.h"
#include "txn/log/segment/log_segment.h"
#include "txn/shard/file_update.h"

namespace oncelog {

struct FinalFiles {
  Offset end = 0;          ///< end of the batches, all of which are durable
  Offset active_base = 0;  ///< base offset of the segment that `indexes` describe
  std::shared_ptr<SegmentIndexes> indexes;
  bool has_unsaved_aborts = false;  ///< the stored .txnindex may lack entries
  CapturedProducers producers;
  bool needs_snapshot = false;  ///< at `end`
  std::string epochs;
  Sidecar sidecar;                    ///< without producer state
  Offset log_start = kNoOffset;       ///< to checkpoint; kNoOffset if the files imply it
  Offset high_watermark = kNoOffset;  ///< to checkpoint; kNoOffset unless the embedder sets it

  FileUpdate plan(const std::string& directory) const;
  /// Whether the directory already has these files. False if one cannot be read. Blocks.
  bool are_stored(FileSystem& files, const std::string& directory) const;
  /// Writes the files and syncs the directory. Blocks.
  Status write(FileSystem& files, const std::string& directory) const;
  /// Records the log's offsets in the data directory, which checkpoints them later.
  void record_offsets(DataDir& data_dir, const TopicPartition& name, Offset recovery_point) const;
};

}  // namespace oncelog
