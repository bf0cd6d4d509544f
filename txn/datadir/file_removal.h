// Removes deleted files a piece at a time (storage/io/disk_share.h); the caller pauses in between.
//
// A large file is first given a temporary name, which no reader opens and which both oncelog and
// Kafka remove at startup.
//
// THREADS  one at a time; `step` blocks.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/result.h"

namespace oncelog {

class FileRemoval {
 public:
  explicit FileRemoval(FileSystem& files) : files_(files) {}

  void add(std::vector<std::string> paths);
  /// Frees about one piece and returns the number of bytes. A file whose removal fails is
  /// postponed until `try_again`.
  Result<std::int64_t> step();
  /// Whether there is nothing to do, apart from postponed files.
  bool empty() const { return waiting_.empty(); }
  bool has_postponed() const { return !postponed_.empty(); }
  /// Queues the postponed files again.
  void try_again();
  /// Stops, and returns the paths of the remaining files.
  std::vector<std::string> take_all();

 private:
  FileSystem& files_;
  std::deque<std::string> waiting_;
  std::vector<std::string> postponed_;
};

/// Unlinks files that free at most `bytes_max` bytes together, and keeps the others.
Status remove_small_files(FileSystem& files, const std::vector<std::string>& paths,
                          std::int64_t bytes_max);

}  // namespace oncelog
