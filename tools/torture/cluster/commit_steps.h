// Replaces a leader at a chosen step of a transaction's commit.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "oncelog/record_batch.h"

#include "tools/torture/cluster/run_context.h"

namespace oncelog::tools::broker::simulation {

/// The first four begin when the client sends a request.
enum class CommitStep : std::uint8_t {
  kAddPartitions,
  kProduce,
  kCommitOffsets,
  kEndTxn,
  kDecisionCommitted,  ///< PrepareCommit is below the high watermark
  kMarkerSent,
  kMarkerCommitted,
  kMarkerAcknowledged,
  kCompleteCommitted,
};

class CommitSteps {
 public:
  /// Returns whether it began to replace the partition's leader.
  using ReplaceLeader = std::function<bool(const TopicPartition&)>;

  CommitSteps(RunContext& run, ReplaceLeader replace_leader);
  CommitSteps(const CommitSteps&) = delete;
  CommitSteps& operator=(const CommitSteps&) = delete;
  ~CommitSteps() = default;

  /// Chooses a step. The next commit that reaches it loses its coordinator or a partition's leader.
  void aim();
  /// `partitions` begins with the coordinator's. It is empty for a transaction that will abort.
  void begin(ProducerId producer, std::vector<TopicPartition> partitions);
  void reached(CommitStep step, ProducerId producer);
  /// Takes each batch that a high watermark has passed.
  void on_committed(const TopicPartition& name, const RecordBatchView& batch);

 private:
  void on_packet(Packet& packet);

  RunContext& run_;
  const ReplaceLeader replace_leader_;
  std::map<ProducerId, std::vector<TopicPartition>> transactions_;
  std::optional<CommitStep> target_;
};

}  // namespace oncelog::tools::broker::simulation
