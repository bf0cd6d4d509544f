// A memory file with the batches of a segment that are not yet in its file, for sendfile.
//
// Pages share it, so a batch is copied once for any number of readers. They do not refer to the
// journal's own memory, where a slow reader would stall appends.
// THREADS  any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>

#include "oncelog/file_system.h"

namespace oncelog {

class TailMirror {
 public:
  /// Returns a file that has the bytes `begin`..`end` of `segment` at the same positions.
  Result<std::shared_ptr<File>> cover(File& segment, std::int64_t begin, std::int64_t end);

 private:
  std::mutex mutex_;
  std::weak_ptr<File> file_;  // closed with its last page
  std::int64_t begin_ = 0;
  std::int64_t end_ = 0;
};

}  // namespace oncelog
