// The producers that use no transactions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

/// Writes to one partition with acks=all, pipelines its batches and retries each until it succeeds.
class IdempotentProducer final : public Actor {
 public:
  IdempotentProducer(RunContext& run, Ledger& ledger, TopicPartition partition,
                     std::int64_t pause_ms_max);

  std::string unfinished() override;
  void verify() override;
  const TopicPartition& partition() const { return partition_; }
  /// Deleting records past this offset could make the partition forget the producer.
  Offset last_acknowledged() const { return last_acknowledged_; }

 private:
  struct Unacknowledged {
    BatchId id = kNoBatchId;
    std::vector<std::byte> bytes;
    bool is_done = false;
  };

  void init();
  void add_batches();
  void send_window();
  void on_response(std::size_t index, const std::optional<ProduceResponse>& response);

  RunContext& run_;
  Ledger& ledger_;
  const TopicPartition partition_;
  const std::int64_t pause_ms_max_;
  ClusterClient client_;
  ProducerIdentity identity_;
  Sequence next_sequence_ = 0;
  std::vector<Unacknowledged> window_;
  std::size_t awaited_ = 0;  // responses to the window
  KafkaError window_error_ = KafkaError::kNone;
  std::vector<BatchId> sent_;
  Offset last_acknowledged_ = kNoOffset;
  bool is_last_window_ = false;
};

/// Writes to any partition with acks=1 and never retries. Its batches may be lost, and so give
/// former leaders a tail that they must truncate.
class LeaderAckProducer final : public Actor {
 public:
  LeaderAckProducer(RunContext& run, Ledger& ledger, std::vector<TopicPartition> partitions,
                    std::int64_t pause_ms_max);

  std::string unfinished() override;

 private:
  void send_batch();

  RunContext& run_;
  Ledger& ledger_;
  const std::vector<TopicPartition> partitions_;
  const std::int64_t pause_ms_max_;
  ClusterClient client_;
  bool has_stopped_ = false;
};

}  // namespace oncelog::tools::broker::simulation
