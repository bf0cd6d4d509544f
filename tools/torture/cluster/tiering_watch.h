// The faults and checks of tiered topics that look into the bucket.
#pragma once

#include <set>
#include <string>

#include "oncelog/sim_bucket.h"

#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class TieringWatch final : public Actor {
 public:
  /// `bucket` outlives this.
  TieringWatch(RunContext& run, SimBucket& bucket) : run_(run), bucket_(bucket) {}

  /// Corrupts or removes the newest snapshot objects of a partition. False if it has none.
  bool damage_snapshots();
  /// Until the run is calm, checks that the broker learns what is uploaded although it lags.
  void watch_follower(NodeId node, const TopicPartition& name);

  /// Empty if the leaders are in sync with the bucket.
  std::string unfinished() override;
  /// Every other listed object must be intact, and a partition with an older member must have none.
  void verify() override;

 private:
  RunContext& run_;
  SimBucket& bucket_;
  std::set<std::string> damaged_keys_;
};

/// Replaces the disks of all brokers by empty ones, and reduces the ledger to the uploaded records.
void lose_all_disks(RunContext& run, Ledger& ledger, SimBucket& bucket);

}  // namespace oncelog::tools::broker::simulation
