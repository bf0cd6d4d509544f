// Completes the fetches of one data directory that have to wait for its disk.
//
// It has its own thread and IoQueue, so reads delay neither appends nor another disk. A fetch reads
// what it lacks into the page cache and tries again. Opening a segment and loading its indexes are
// blocking calls, which run on further threads.
// THREADS  any thread.
#pragma once

#include <deque>
#include <functional>
#include <memory>

#include "oncelog/fetch.h"

#include "txn/engine/shard/shard.h"

namespace oncelog {

class LogCore;

struct PendingFetch {
  std::shared_ptr<LogCore> log;
  FetchRequest request;
  FetchBuffer* buffer = nullptr;
  std::function<void(Result<FetchPage>)> reply;
  std::shared_ptr<void> admission = nullptr;  ///< keeps the store from closing
  int reads = 0;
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
  void start_waiting();
  void attempt(const std::shared_ptr<PendingFetch>& fetch);

  const std::unique_ptr<Shard> shard_;
  std::deque<std::shared_ptr<PendingFetch>> waiting_;
  std::int64_t reading_bytes_ = 0;
};

}  // namespace oncelog
