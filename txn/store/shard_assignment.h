// Assigns the logs of a data directory to its shards, round-robin. It remembers hashes of
// names, so that its memory is fixed. The few names that share a hash share a shard.
//
// INVARIANTS  J8: a name keeps its shard while the store is open, even if its log is closed, moved
// away or deleted. So only one journal of the directory can have entries for it.
// THREADS  any thread, after the last `add`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
#include "storage/base/xxh3.h"
#include "txn/store/data_shard.h"

namespace oncelog {

class ShardAssignment {
 public:
  void add(DataShard& shard) { shards_.push_back(&shard); }

  DataShard& shard_of(const TopicPartition& name) ONCELOG_EXCLUDES(mutex_) {
    if (shards_.size() == 1) return *shards_.front();
    const std::string text = to_string(name);
    const std::size_t hash = xxh3_64(std::as_bytes(std::span(text))) % kHashes;
    const MutexLock lock(mutex_);
    by_hash_.resize(kHashes, kUnassigned);
    if (by_hash_[hash] == kUnassigned)
      by_hash_[hash] = static_cast<std::uint8_t>(assigned_++ % shards_.size());
    return *shards_.at(by_hash_[hash]);
  }

 private:
  static constexpr std::size_t kHashes = 1 << 16;
  static constexpr std::uint8_t kUnassigned = 255;

  std::vector<DataShard*> shards_;  // at most 64
  Mutex mutex_;
  std::vector<std::uint8_t> by_hash_ ONCELOG_GUARDED_BY(mutex_);  // indexes of `shards_`
  std::size_t assigned_ ONCELOG_GUARDED_BY(mutex_) = 0;
};

}  // namespace oncelog
