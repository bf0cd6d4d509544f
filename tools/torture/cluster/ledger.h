// Every batch that was ever below a high watermark, and the acknowledgements that clients received.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "oncelog/fetch.h"
#include "oncelog/record_batch.h"

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// Identifies a batch of the workload, whose values begin with it. Ids increase.
using BatchId = std::int64_t;
inline constexpr BatchId kNoBatchId = -1;

/// kNoBatchId for a marker, and for a batch that compaction has emptied.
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
  struct Record {
    Offset batch = kNoOffset;  ///< the base offset of its batch
    std::string key;
    std::optional<std::string> value;
    friend bool operator==(const Record&, const Record&) = default;
  };
  struct Acknowledgement {
    BatchId id = kNoBatchId;
    Offset offset = kNoOffset;
  };
  struct PartitionLedger {
    std::map<Offset, Entry> entries;   ///< by base offset
    std::map<Offset, Record> records;  ///< only of a compacted topic, and without markers
    Offset end = 0;
    std::map<BatchId, Offset> offsets;
    std::map<ProducerId, std::vector<Offset>> open_batches;
    std::vector<Acknowledgement> acknowledged;  ///< with acks=all
    Offset deletion_bound = 0;                  ///< DeleteRecords and retention may reach it
  };

  explicit Ledger(RunContext& run) : run_(run) {}

  /// Builds a batch with a new id and one to three records, of which some have a unique key. In the
  /// events topic, timestamps are hours old and advance by a second per millisecond.
  std::pair<BatchId, std::vector<std::byte>> new_batch(const std::string& topic,
                                                       const RecordBatchOptions& options);
  /// Adds a batch that `replica` has exposed, or compares it with the one at its offsets.
  void observe(const TopicPartition& name, const RecordBatchView& batch, NodeId replica,
               Invariant guarantee);
  void acknowledge(const TopicPartition& name, BatchId id, Offset offset);
  void allow_deletion(const TopicPartition& name, Offset offset);
  /// The topic was deleted.
  void forget(const TopicPartition& name) { partitions_.erase(name); }
  /// The records from `end` on were lost with all their replicas.
  void forget_from(const TopicPartition& name, Offset end);
  /// Sets the function that is called for each batch that is new here.
  void on_new_batch(std::function<void(const TopicPartition&, const RecordBatchView&)> listener) {
    on_new_batch_ = std::move(listener);
  }

  const PartitionLedger& of(const TopicPartition& name) { return partitions_[name]; }
  bool is_compacted(const TopicPartition& name) const;
  /// What compaction must keep: the offsets of each key's latest committed record, of the records
  /// of open transactions, and of the markers. No run lasts for delete.retention.ms.
  std::set<Offset> live_offsets(const TopicPartition& name);
  /// Nothing if the batch was never below the high watermark.
  std::optional<BatchVerdict> verdict_of(const TopicPartition& name, BatchId id);

 private:
  void add(const TopicPartition& name, const RecordBatchView& batch);
  void observe_records(const TopicPartition& name, const RecordBatchView& batch, NodeId replica);

  RunContext& run_;
  std::map<TopicPartition, PartitionLedger> partitions_;
  std::function<void(const TopicPartition&, const RecordBatchView&)> on_new_batch_;
  BatchId next_id_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
