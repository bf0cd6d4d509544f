// A client that commits increasing group offsets without transactions, and reads them back.
#pragma once

#include <set>
#include <string>

#include "tools/torture/cluster/cluster_client.h"

namespace oncelog::tools::broker::simulation {

class OffsetCommitter final : public Actor {
 public:
  explicit OffsetCommitter(RunContext& run);

  std::string unfinished() override;

 private:
  void commit();
  void read_back();

  RunContext& run_;
  ClusterClient client_;
  Offset committed_ = kNoOffset;
  std::set<Offset> in_doubt_;  // sent without a response, so they may still be committed
  bool has_stopped_ = false;
};

}  // namespace oncelog::tools::broker::simulation
