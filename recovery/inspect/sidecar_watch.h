// Notices when the log start offset in a running log's sidecar changes.
//
// That file also has the active segment's index entries, so it grows with the segment. A save
// appends to it or replaces it, and the watch reads only the appended bytes.
// THREADS  one at a time; calls block.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "oncelog/file_system.h"
#include "oncelog/result.h"
#include "oncelog/types.h"

namespace oncelog {

/// LIFETIME  the file system must outlive it.
class SidecarWatch {
 public:
  /// Watches the partition at `directory` from now on. Reads no file.
  SidecarWatch(FileSystem& files, const std::string& directory);

  /// False if the start offset is the same as at the previous call. Errors: I/O errors.
  Result<bool> may_have_new_start();

 private:
  FileStat stat() const;
  Result<std::optional<Offset>> read_start(const FileStat& now);

  FileSystem& files_;
  const std::string path_;
  FileStat version_;              // before the last read
  std::shared_ptr<File> file_;    // held open, so that no later file can have its inode
  std::vector<std::byte> bytes_;  // its valid part
  std::optional<Offset> start_;   // nothing if it is unknown
};

}  // namespace oncelog
