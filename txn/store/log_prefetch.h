// Loads the directories and small files of many logs into the page cache before they are opened.
// It is only a hint, and does nothing for a few logs, for cached ones, or without threads.
//
// THREADS  any thread; the functions block.
#pragma once

#include <cstddef>
#include <cstdint>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "oncelog/io.h"

#include "storage/base/thread_annotations.h"
#include "txn/datadir/store_io.h"

namespace oncelog {

struct PrefetchedLog {
  std::string directory;
  /// Also load the end of its last segment. After a crash, recovery rewrites cached batches.
  bool is_clean = false;
};

/// The threads that keep `devices` disks busy with the small requests of this many logs.
std::uint32_t threads_for_logs(Io& io, std::size_t logs, std::size_t devices);

/// `logs` are best in the order of their names, in which a close writes their files.
void prefetch_logs(Io& io, const std::vector<PrefetchedLog>& logs, std::size_t devices,
                   const std::stop_token& stop = {});

/// All logs of the data directories.
void prefetch_all_logs(Io& io, const std::vector<std::string>& data_dirs,
                       const std::stop_token& stop = {});

/// Runs `prefetch_all_logs` on another thread, concurrently with the replay of a journal. The small
/// files are limited by the device's requests, and the journal by its bandwidth.
///
/// A hint must not make the replay fail, so it ends as soon as a call of `io` lacks descriptors.
/// REQUIRES: no other thread uses `io` during the constructor and the destructor.
class BackgroundPrefetch {
 public:
  BackgroundPrefetch(StoreIo& io, const std::vector<std::string>& data_dirs);
  BackgroundPrefetch(const BackgroundPrefetch&) = delete;
  BackgroundPrefetch& operator=(const BackgroundPrefetch&) = delete;
  /// Cancels the remaining reads, and waits for those that have begun.
  ~BackgroundPrefetch();

  void wait() ONCELOG_EXCLUDES(mutex_);

 private:
  void cancel() ONCELOG_EXCLUDES(mutex_);

  StoreIo& io_;
  StoreIo::Evict usual_evict_;
  std::stop_source stop_;
  Mutex mutex_;
  std::thread thread_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
