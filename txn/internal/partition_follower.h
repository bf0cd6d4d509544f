// Inspects a partition repeatedly, and reads only the batches that were appended in between.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "oncelog/file_system.h"
#include "oncelog/inspect.h"
#include "oncelog/result.h"

namespace oncelog {

/// LIFETIME  the file system must outlive it. THREADS  one at a time. Calls block.
class PartitionFollower {
 public:
  PartitionFollower(FileSystem& files, std::string path, const InspectOptions& options)
      : files_(files), path_(std::move(path)), options_(options) {}

  /// As `PartitionInspector::open`. It loads the partition again after any change other than an
  /// append to the active segment, and also if the previous inspector still exists.
  Result<PartitionInspector> poll();
  /// Makes the next `poll` load the partition again.
  void reset() { loaded_.reset(); }

 private:
  FileStat stat_sidecar() const;
  Result<bool> update_directory(PartitionDirectory& directory);
  Result<bool> load_appends(OfflineLog& loaded);

  FileSystem& files_;
  const std::string path_;
  const InspectOptions options_;
  std::shared_ptr<OfflineLog> loaded_;
  std::optional<std::pair<Offset, std::int64_t>> stored_;  // see PartitionView::open
  FileStat sidecar_;  // before its log start offset was last read
};

}  // namespace oncelog
