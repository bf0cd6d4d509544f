// Every batch that was ever below a high watermark, and the acknowledgements that clients received.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/record_batch.h"

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// Identifies a batch of the workload, whose records have it as their key. Ids increase.
using BatchId = std::int64_t;
inline constexpr BatchId kNoBatchId = -1;

/// kNoBatchId for a marker.
BatchId batch_id_of(const RecordBatchView& batch);
/// kCommitted or kAborted for a marker, and otherwise nothing.
std::optional<BatchVerdict> marker_outcome(const RecordBatchView& batch);

class Ledger {
 public:
  struct Entry {
    BatchHeader header;
    BatchId id = kNoBatchId;
    BatchVerdict verdict = BatchVerdict::kNonTransactional;  ///< kOpen until its marker appears
  };
  struct Acknowledgement {
    BatchId id = kNoBatchId;
    Offset offset = kNoOffset;
  };
  struct PartitionLedger {
    std::map<Offset, Entry> entries;  ///< by base offset
    Offset end = 0;
    std::map<BatchId, Offset> offsets;
    std::map<ProducerId, std::vector<Offset>> open_batches;
    std::vector<Acknowledgement> acknowledged;  ///< with acks=all
    Offset deletion_bound = 0;                  ///< the highest offset in a DeleteRecords request
  };

  explicit Ledger(RunContext& run) : run_(run) {}

  /// Builds a batch with a new id and one to three records.
  std::pair<BatchId, std::vector<std::byte>> new_batch(const RecordBatchOptions& options);
  /// Adds a batch that `witness` has exposed, or compares it with the one at its offsets.
  void observe(const TopicPartition& name, const RecordBatchView& batch, NodeId witness,
               Invariant guarantee);
  void acknowledge(const TopicPartition& name, BatchId id, Offset offset);
  void allow_deletion(const TopicPartition& name, Offset offset);
  /// The topic was deleted.
  void forget(const TopicPartition& name) { partitions_.erase(name); }
  /// Sets the function that is called for each batch that is new here.
  void on_new_batch(std::function<void(const TopicPartition&, const RecordBatchView&)> listener) {
    on_new_batch_ = std::move(listener);
  }

  const PartitionLedger& of(const TopicPartition& name) { return partitions_[name]; }
  /// Nothing if the batch was never below the high watermark.
  std::optional<BatchVerdict> verdict_of(const TopicPartition& name, BatchId id);

 private:
  void add(const TopicPartition& name, const RecordBatchView& batch);

  RunContext& run_;
  std::map<TopicPartition, PartitionLedger> partitions_;
  std::function<void(const TopicPartition&, const RecordBatchView&)> on_new_batch_;
  BatchId next_id_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
