// Limits the page cache of a directory's files, so that new writes reuse the pages of old ones, as
// on a machine whose cache is full. It only watches the files, so any process can write them.
#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

namespace oncelog::tools::bench {

/// Orders the bytes of all files under a directory by when a scan first found them. A renamed file
/// counts as new, because engines rename a file when they recycle it. Files named `oncelog.*`, such
/// as the journal, are ignored.
///
/// THREADS  one at a time.
class FileAges {
 public:
  /// The most directory entries that a step examines, and the most prefixes that it returns.
  static constexpr int kStepFilesMax = 64;

  struct Prefix {
    std::string path;
    std::int64_t bytes = 0;

    bool operator==(const Prefix&) const = default;
  };

  FileAges(std::string directory, std::int64_t kept_bytes)
      : directory_(std::move(directory)), kept_bytes_(kept_bytes) {}

  /// Continues the scan, and returns the prefixes that have left the newest `kept_bytes`.
  std::vector<Prefix> step();

 private:
  struct Extent {
    std::string path;
    std::int64_t begin = 0;
    std::int64_t end = 0;
  };

  void scan();

  const std::string directory_;
  const std::int64_t kept_bytes_;
  std::filesystem::recursive_directory_iterator next_;
  std::unordered_map<std::string, std::int64_t> sizes_;
  std::deque<Extent> extents_;  // oldest first
  std::int64_t extent_bytes_ = 0;
};

/// While it exists, a thread evicts all but the newest `kept_bytes` of `FileAges`. With 0, it does
/// nothing.
class CacheEvictor {
 public:
  CacheEvictor(const std::string& directory, std::int64_t kept_bytes);

  /// The thread's CPU time so far.
  double cpu_ms() const { return cpu_ms_; }

 private:
  std::atomic<double> cpu_ms_{0};
  std::jthread thread_;
};

}  // namespace oncelog::tools::bench
