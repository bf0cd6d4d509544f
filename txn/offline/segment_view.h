// Gives the readers of single files the batches that are only in a journal.
#pragma once

#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

#include "recovery/inspect/partition_view.h"

namespace oncelog {

/// The partition at `directory`, if it is one and its data directory has a journal.
Result<std::optional<PartitionDirectory>> find_journaled_partition(FileSystem& files,
                                                                   const std::string& directory);

struct SegmentView {
  PartitionView view;
  std::string path;  ///< under which `view.files()` has the file
  /// Set for the last segment of a log, if acknowledged batches may be missing after it.
  Status journal_corruption = {};
};

/// Any file other than a partition's segment is presented as it is.
Result<SegmentView> view_segment(FileSystem& files, const std::string& path);

}  // namespace oncelog
