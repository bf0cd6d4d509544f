// The shards of a store.
//
// Data shards own the logs. The control shard runs the callbacks and the transaction coordinator,
// and is the one that `Store::poll` drives. A single data shard is also the control shard. With
// more, the control shard has no logs, so that no disk can stall it.
//
// THREADS  any thread, after `start`.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "oncelog/io.h"
#include "oncelog/metrics.h"
#include "oncelog/result.h"
#include "oncelog/store_options.h"

#include "txn/shard/shard.h"
#include "txn/shard/shard_interleaver.h"

namespace oncelog {

class ShardGroup {
 public:
  /// REQUIRES: data_shards > 0.
  static Result<std::unique_ptr<ShardGroup>> create(const std::shared_ptr<Io>& io,
                                                    std::size_t data_shards, Driver driver);

  explicit ShardGroup(Driver driver) : driver_(driver) {}
  ShardGroup(const ShardGroup&) = delete;
  ShardGroup& operator=(const ShardGroup&) = delete;
  /// Finishes all I/O and background work.
  ~ShardGroup();

  /// Starts the threads. Call it once, after the shards' ticks are set.
  Status start();

  Shard& control() const { return *shards_.front(); }
  const std::vector<std::unique_ptr<Shard>>& all() const { return shards_; }
  Shard& data_shard(std::size_t index) const {
    return *shards_.at(shards_.size() == 1 ? index : index + 1);
  }
  /// `Shard::drain_callbacks` for the calls that were made to any shard.
  Status drain_callbacks() const;
  StoreMetrics metrics() const;

 private:
  const Driver driver_;
  ShardInterleaver interleaver_;
  std::vector<std::unique_ptr<Shard>> shards_;  // the control shard is first
};

}  // namespace oncelog
