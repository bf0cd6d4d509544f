// What a coordinator shares with the open `Producer`s of a transactional id. The id does not expire
// while one of them holds a reference.
//
// THREADS  any.
#pragma once

#include <atomic>
#include <cstdint>

#include "oncelog/record_batch.h"

#include "storage/base/thread_annotations.h"

namespace oncelog {

class IdLease {
 public:
  void on_timeout(const ProducerIdentity& transaction) ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    timed_out_ = transaction;
  }
  /// Whether `transaction` is the last one that exceeded its timeout.
  bool has_timed_out(const ProducerIdentity& transaction) const ONCELOG_EXCLUDES(mutex_) {
    const MutexLock lock(mutex_);
    return transaction.id != kNoProducerId && timed_out_ == transaction;
  }
  /// The coordinator is about to end this epoch without a request from its producer.
  void on_fencing(const ProducerIdentity& producer) {
    last_fenced_ = producer;
    ++fences_;
  }
  std::uint64_t fences() const { return fences_; }
  /// The control shard's driver only, like `on_fencing`.
  const ProducerIdentity& last_fenced() const { return last_fenced_; }

 private:
  std::atomic<std::uint64_t> fences_{0};
  ProducerIdentity last_fenced_;
  mutable Mutex mutex_;
  ProducerIdentity timed_out_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
