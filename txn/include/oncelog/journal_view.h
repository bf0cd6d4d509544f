// Reads a crashed data directory as if its journal had been replayed, without modifying it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct JournalView {
  /// A read-only file system for the offline API, in which segments contain the journal's batches.
  std::shared_ptr<FileSystem> files;
  /// Offsets below these were acknowledged. A log that ends earlier has lost data.
  std::map<TopicPartition, Offset> durable_ends;
};

/// `data_dir` is a PartitionListing::data_dir that is not in use. The replayed bytes are kept in
/// `scratch`, an empty file that grows to at most the journal's size. `files` must outlive the
/// view. Blocks. Errors:
/// - kDamaged: the journal is corrupt, or has batches that do not continue their log.
/// - kIo, kDiskFull: a read, or a write to `scratch`, failed.
Result<JournalView> view_with_journal(FileSystem& files, const std::string& data_dir,
                                      std::shared_ptr<File> scratch);

}  // namespace oncelog
