// Refuses the copy of a data directory whose partitions could disagree with each other.
//
// Each partition is copied at another moment. If the source runs meanwhile, the copy can have a
// part of a transaction, or group offsets that do not match the records. Without either, partitions
// are independent, and each has every record that was acknowledged before the copy began.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/partition_directory.h"
#include "oncelog/result.h"

namespace oncelog {

/// Both calls fail with kPolicyViolation, and accept a single partition.
class ConsistencyCheck {
 public:
  /// Borrows both arguments.
  ConsistencyCheck(FileSystem& source_files, const PartitionListing& source)
      : source_files_(source_files), source_(source) {}

  Status before_copy();
  /// For a source that started, or got its first transaction or offset, during the copy.
  /// REQUIRES: `before_copy` has succeeded.
  Status after_copy() const;

 private:
  bool may_be_in_use() const;

  FileSystem& source_files_;
  const PartitionListing& source_;
  bool was_in_use_ = false;
  std::int64_t modified_ms_ = 0;  // of the data directory, which every start and stop changes
};

}  // namespace oncelog
