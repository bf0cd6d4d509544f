// Makes the files of many logs durable with one syncfs.
//
// A failure also fails every batch that had already begun on the device, because a FileSystem that
// only implements `sync_file_system` reports an error once, possibly to the wrong batch.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "oncelog/file_system.h"
#include "oncelog/result.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class SharedSync {
 public:
  /// The writes that one or more shared syncs cover.
  struct Batch {
    std::unique_ptr<FileSystemSync> file_system;
    std::uint64_t device = 0;
    std::uint64_t earlier_failures = 0;
  };

  explicit SharedSync(FileSystem& files) : files_(files) {}

  /// False for a few logs, because syncfs also waits for unrelated writes.
  static bool is_worthwhile(std::size_t logs);
  /// Call before the first write to the directory `path`, whose FileStat::device is `device`.
  /// Without a result, files must be synced individually. Blocks.
  std::optional<Batch> begin(const std::string& path, std::uint64_t device);
  /// Makes the batch's writes so far durable. Blocks.
  Status sync(const Batch& batch);

 private:
  struct Device {
    Mutex mutex;  // held from a syncfs until its result is recorded
    std::uint64_t last_failure ONCELOG_GUARDED_BY(mutex) = 0;  // counted from 1
    Status failure ONCELOG_GUARDED_BY(mutex);
  };

  Device& find(std::uint64_t device) ONCELOG_EXCLUDES(mutex_);

  FileSystem& files_;
  std::atomic<std::uint64_t> failures_{0};
  Mutex mutex_;
  std::map<std::uint64_t, Device> devices_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
