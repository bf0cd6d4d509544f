// Completes the fetches of one data directory that have to wait for its disk.
//
// It has its own threads, so reads delay neither appends nor another disk. Each makes a blocking
// fetch, which loads what it lacks through the I/O scheduler.
// THREADS  any thread.
#pragma once

#include <functional>
#include <memory>

#include "oncelog/fetch.h"

#include "txn/shard/shard.h"

namespace oncelog {

class LogCore;
struct DiskAccess;

struct PendingFetch {
  std::shared_ptr<LogCore> log;
  FetchRequest request;
  FetchBuffer* buffer = nullptr;
  std::function<void(Result<FetchPage>)> reply;
  std::shared_ptr<void> admission = nullptr;  ///< keeps the store from closing
  /// If set, it takes over a fetch that turns out to need the bucket.
  std::function<void(PendingFetch)> download = nullptr;

  /// Blocks.
  void run(DiskAccess access) const;
};

class DiskReader {
 public:
  static Result<std::unique_ptr<DiskReader>> create(const std::shared_ptr<Io>& io);
  explicit DiskReader(std::unique_ptr<Shard> shard) : shard_(std::move(shard)) {}
  DiskReader(const DiskReader&) = delete;
  DiskReader& operator=(const DiskReader&) = delete;
  /// REQUIRES: every fetch has been destroyed.
  ~DiskReader() { shard_->stop_thread(); }

  void add(std::shared_ptr<PendingFetch> fetch);

 private:
  const std::unique_ptr<Shard> shard_;
};

}  // namespace oncelog
