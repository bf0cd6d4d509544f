// Appends a producer's batches without waiting for them. It makes one attempt for each, and after a
// failure starts no further one, so that no batch overtakes another.
//
// THREADS  one at a time. The appends continue after the destructor.
#pragma once

#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "txn/client/pending_batch.h"
#include "txn/log/append_together.h"

namespace oncelog {

class BatchPipeline {
 public:
  struct Finished {
    PendingBatch batch;
    std::optional<AppendResult> stored;
  };

  /// Takes `batch`, unless its log is not open or finds it invalid.
  bool submit(PendingBatch& batch, LogAppend append);
  bool empty() const { return entries_.empty(); }
  /// Of the batches since the last `take_all`, without the logs' copies.
  std::size_t memory_bytes() const { return memory_bytes_; }
  std::size_t record_count() const { return record_count_; }
  bool has_failed() const { return *has_failed_; }
  /// Waits for the batches, and returns them in order. Inside a callback of the store, it cannot
  /// wait, and returns the unfinished ones as not stored.
  std::vector<Finished> take_all();

 private:
  class Append;
  struct Entry {
    PendingBatch batch;
    std::shared_ptr<LogCore> log;
    std::shared_ptr<Append> append;
  };

  std::vector<Entry> entries_;
  std::size_t memory_bytes_ = 0;
  std::size_t record_count_ = 0;
  std::shared_ptr<std::atomic<bool>> has_failed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace oncelog
