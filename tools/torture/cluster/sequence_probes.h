// Sends sequence numbers again that have left their producer's last five batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "tools/torture/cluster/cluster_client.h"

namespace oncelog::tools::broker::simulation {

/// With the same records in any codec, a batch must get its original offset, even if that has been
/// deleted. With other records, it must be refused.
class SequenceProbes {
 public:
  SequenceProbes(RunContext& run, TopicPartition partition);

  /// Call for each batch of one producer, in order. Sometimes sends a probe.
  void on_acknowledged(std::vector<std::byte> batch, Offset offset);

 private:
  /// A replica that had the batch when it was acknowledged.
  struct Holder {
    std::weak_ptr<Log> log;
    std::int64_t truncations = 0;  // of its broker
  };
  struct Original {
    std::vector<std::byte> bytes;
    Offset offset = kNoOffset;
    std::map<NodeId, Holder> holders = {};
  };

  void retry(NodeId node, const Original& original);
  void reuse_sequence(NodeId node, const Original& original);
  bool must_remember(NodeId node, const Original& original);
  std::int64_t truncations_of(NodeId node);

  RunContext& run_;
  const TopicPartition partition_;
  ClusterClient client_;
  std::deque<Original> originals_;
};

}  // namespace oncelog::tools::broker::simulation
