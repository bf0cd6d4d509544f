// Reads a data directory as if its journals had been replayed, without modifying it.
//
// Every call of the offline API does that by itself, for the partition that it reads. This header
// is for programs that read many partitions, or that read segment files with their own code.
//
// STABILITY  stable
#pragma once

#include <map>
#include <memory>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

struct JournalView {
  /// A read-only file system in which the segments contain the journals' batches, and the data
  /// directory has no journal.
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

/// Returns `files` with an index of the journals that are read through it. Pass it to the offline
/// API in place of `files`: a journal is then scanned once instead of once per call, and later
/// calls read only its new frames. The results are the same, also while a store is running. The
/// index takes 56 bytes per entry. `files` must outlive the result, which any thread may use.
std::shared_ptr<FileSystem> with_journal_cache(FileSystem& files);

}  // namespace oncelog
