// Tracks the request memory that waits for each data directory, and detects a stalled one.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace oncelog::tools::broker {

/// A directory is stalled while it holds much memory and completes nothing. Produce then refuses
/// its batches, and its memory no longer counts against the other requests. THREADS  any.
class DiskBacklog {
 public:
  static constexpr std::int64_t kStalledBytesMin = 512 << 10;

  class Disk {
   public:
    Disk(std::string path, std::int64_t patience_ms)
        : path_(std::move(path)), patience_ms_(patience_ms) {}
    const std::string& path() const { return path_; }
    void add(std::int64_t bytes, std::int64_t now_ms);
    void remove(std::int64_t bytes, std::int64_t now_ms);
    /// For how long requests have waited without any progress; 0 if none waits.
    std::int64_t waiting_ms(std::int64_t now_ms) const;
    /// 0 unless it is stalled.
    std::int64_t stalled_bytes(std::int64_t now_ms) const;

   private:
    const std::string path_;
    const std::int64_t patience_ms_;
    mutable std::mutex mutex_;
    std::int64_t bytes_ = 0;
    std::int64_t progress_ms_ = 0;
  };

  explicit DiskBacklog(const std::vector<std::string>& data_dirs);

  const std::deque<Disk>& disks() const { return disks_; }
  /// The disk with that partition directory.
  Disk& of(const std::string& directory);
  std::int64_t stalled_bytes(std::int64_t now_ms) const;

 private:
  std::deque<Disk> disks_;
};

}  // namespace oncelog::tools::broker
