// Loads ranges of many small files into the page cache with few device requests.
//
// Files that were written together are stored together. If their reads reach the kernel in one
// submission and in the order of their blocks, it merges them.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "oncelog/file_system.h"

namespace oncelog {

struct SmallRead {
  static constexpr std::int64_t kBytesMax = 64 << 10;  ///< of one request

  std::shared_ptr<File> file;  ///< opened for this read; its read-ahead is turned off
  std::int64_t position = 0;
  std::int64_t bytes = 0;
};

/// Only a hint: errors are left for the files' readers. Without `uses_ring`, or if io_uring is
/// refused, it starts the reads one by one.
/// THREADS  one of the library's own; see ring_avoidance.h.
void read_together(const std::vector<SmallRead>& reads, bool uses_ring);
/// The same through io_uring, for any thread. Blocks.
void read_together_on_new_thread(const std::vector<SmallRead>& reads);

}  // namespace oncelog
