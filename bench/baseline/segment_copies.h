// The second copy of a write-behind journal, without an engine: one thread writes the batches of
// durable frames to a file per log, and another syncs the file system.
#pragma once

#include <sys/uio.h>

#include <atomic>
#include <cstdint>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "bench/baseline/group_load.h"

namespace oncelog::baseline {

/// Positions count the bytes of all frames so far.
class SegmentCopies {
 public:
  /// The memory for frames, as oncelog's default.
  static constexpr std::int64_t kMemoryBytes = 32 << 20;

  SegmentCopies(const std::string& directory, const GroupLoad& load);
  SegmentCopies(const SegmentCopies&) = delete;
  SegmentCopies& operator=(const SegmentCopies&) = delete;
  ~SegmentCopies();

  /// Blocks while the memory or the journal is full.
  void wait_for_room() const;
  /// Adds a batch of a durable frame to a random log.
  void add(iovec batch);
  void end_frame(std::int64_t bytes) { durable_ += bytes; }

 private:
  struct Segment {
    int file = -1;
    std::int64_t size = 0;
    std::int64_t written_at = 0;  // it has all its batches below this position
    std::mutex mutex;
    std::vector<iovec> pending;
  };
  static void write_pending(Segment& segment);
  void write_in_rotation();
  void sync_periodically();

  const std::int64_t journal_bytes_;
  const std::int64_t rotation_bytes_;  // between two writes of a segment
  std::vector<Segment> segments_;
  std::minstd_rand random_;
  std::atomic<std::int64_t> durable_{0};
  std::atomic<std::int64_t> written_{0};
  std::atomic<std::int64_t> synced_{0};
  std::atomic<bool> is_stopping_{false};
  std::thread writer_;
  std::thread syncer_;
};

}  // namespace oncelog::baseline
