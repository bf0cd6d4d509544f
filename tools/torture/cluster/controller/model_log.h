// The metadata log and the latest snapshot of the controller model.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "oncelog/types.h"

#include "tools/torture/cluster/controller/record_encoder.h"

namespace oncelog::tools::broker::simulation {

/// A batch is committed as soon as it is appended: the model has no Raft replication.
class ModelLog {
 public:
  struct Snapshot {
    Offset end_offset = 0;  ///< 0: there is none
    LeaderEpoch epoch = 0;
    std::vector<std::byte> bytes = {};
  };

  Offset start_offset() const { return snapshot_.end_offset; }
  Offset end_offset() const { return end_; }
  LeaderEpoch epoch() const { return epoch_; }
  const Snapshot& snapshot() const { return snapshot_; }

  /// Appends one batch. REQUIRES: `records` is not empty.
  void append(const std::vector<RecordValue>& records);
  /// Begins the next epoch with a LeaderChange control batch.
  void begin_epoch(NodeId leader);
  /// Replaces the whole log by a snapshot with these records.
  void compact(const std::vector<RecordValue>& records);
  /// Whole batches from the one that holds `offset`, at least one if there is any.
  std::vector<std::byte> read(Offset offset, std::size_t bytes_max) const;

 private:
  std::map<Offset, std::vector<std::byte>> batches_;  // by end offset
  Offset end_ = 0;
  LeaderEpoch epoch_ = 0;
  Snapshot snapshot_;
};

}  // namespace oncelog::tools::broker::simulation
