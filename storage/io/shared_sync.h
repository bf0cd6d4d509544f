// Makes the files of many logs durable with one syncfs.
//
// The kernel reports a writeback error to the first syncfs after it, which may belong to another
// batch than the lost data. So a failure here also fails every batch that had already begun.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class SharedSync {
 public:
  enum class Batch : std::uint64_t {};

  explicit SharedSync(FileSystem& files) : files_(files) {}

  /// False where syncfs hides errors, and for a few logs: syncfs also waits for unrelated writes.
  bool is_worthwhile(std::size_t logs) const;
  /// Call before the batch's first write.
  Batch begin() const { return Batch{failures_.load()}; }
  /// Syncs the file system of `path`, whose FileStat::device is `device`. Blocks.
  Status sync(Batch batch, const std::string& path, std::uint64_t device);

 private:
  struct Device {
    Mutex mutex;  // held from a syncfs until its result is recorded
    Batch failed_before ONCELOG_GUARDED_BY(mutex) = {};
    Status failure ONCELOG_GUARDED_BY(mutex);
  };

  Device& find(std::uint64_t device) ONCELOG_EXCLUDES(mutex_);

  FileSystem& files_;
  std::atomic<std::uint64_t> failures_{0};
  Mutex mutex_;
  std::map<std::uint64_t, Device> devices_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
