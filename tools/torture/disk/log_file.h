// A recorded disk as a file, so that a failing crash state can be examined later.
//
// FORMAT  little-endian 64-bit integers. In order: the magic "oncelog block log 1\n"; the length
// and bytes of a note; the sizes of a sector and of the disk; the number of pages, and the offset
// and 4,096 bytes of each; the number of entries, and the kind (0 write, 1 flush, 2 mark), offset,
// length and bytes of each; the XXH3-64 of everything before it.
#pragma once

#include <cstddef>
#include <string>

#include "oncelog/result.h"

#include "tools/torture/disk/block_log.h"
#include "tools/torture/disk/power_loss.h"
#include "tools/torture/disk/sparse_disk.h"

namespace oncelog::torture::disk {

struct SavedLog {
  std::string note;
  std::size_t sector_bytes = kSectorBytesMin;
  SparseDisk base;  ///< the disk before the first entry
  BlockLog log;
};

Status save_log(const std::string& path, const SavedLog& saved);
/// Fails with kCorruptBatch if the file is invalid or truncated.
Result<SavedLog> load_log(const std::string& path);

}  // namespace oncelog::torture::disk
