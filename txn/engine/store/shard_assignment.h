// Assigns the logs of a data directory to its shards, round-robin.
//
// INVARIANTS  J8: a name keeps its shard while the store is open, even if its log is closed, moved
// away or deleted. So only one journal of the directory can have entries for it.
// THREADS  any thread, after the last `add`.
#pragma once

#include <map>
#include <vector>

#include "oncelog/types.h"

#include "storage/base/thread_annotations.h"
#include "txn/engine/store/data_shard.h"

namespace oncelog {

class ShardAssignment {
 public:
  void add(DataShard& shard) { shards_.push_back(&shard); }

  DataShard& shard_of(const TopicPartition& name) ONCELOG_EXCLUDES(mutex_) {
    if (shards_.size() == 1) return *shards_.front();
    const MutexLock lock(mutex_);
    DataShard* const next = shards_.at(assigned_.size() % shards_.size());
    return *assigned_.try_emplace(name, next).first->second;
  }

 private:
  std::vector<DataShard*> shards_;
  Mutex mutex_;
  std::map<TopicPartition, DataShard*> assigned_ ONCELOG_GUARDED_BY(mutex_);
};

}  // namespace oncelog
