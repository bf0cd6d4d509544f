// A consumer of one partition, which compares what it fetches with the ledger.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "tools/broker/protocol/messages/fetch.h"
#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class PartitionReader final : public Actor {
 public:
  PartitionReader(RunContext& run, Ledger& ledger, TopicPartition partition, bool committed_only);

  std::string unfinished() override;
  /// With read_committed, it must have delivered exactly the committed batches.
  void verify() override;

 private:
  void fetch();
  void on_response(NodeId node, const std::optional<FetchPartitionsResponse>& response);
  void consume(NodeId node, const FetchPartitionsResponse::Partition& page);

  RunContext& run_;
  Ledger& ledger_;
  const TopicPartition partition_;
  const bool committed_only_;
  ClusterClient client_;
  Offset position_ = 0;
  std::set<Offset> delivered_;  // base offsets
};

}  // namespace oncelog::tools::broker::simulation
