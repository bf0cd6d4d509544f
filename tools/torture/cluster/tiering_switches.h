// Turns the tiered storage of the archive topic off and on, and checks how far its log start moves.
#pragma once

#include <cstdint>
#include <string>

#include "oncelog/sim_bucket.h"

#include "tools/torture/cluster/bucket_faults.h"
#include "tools/torture/cluster/cluster_client.h"
#include "tools/torture/cluster/cluster_faults.h"
#include "tools/torture/cluster/ledger.h"

namespace oncelog::tools::broker::simulation {

class TieringSwitches final : public Actor {
 public:
  /// The references outlive this.
  TieringSwitches(RunContext& run, Ledger& ledger, ClusterFaults& faults, SimBucket& bucket,
                  BucketFaults& bucket_faults);

  /// Call whenever the broker's logs have changed.
  void inspect(NodeId node);
  /// Empty once every replica has the topic's setting, and turning it off has emptied the manifest.
  std::string unfinished() override;

 private:
  void renew_replica();
  void flip_setting();
  void toggle();
  void turn_on_behind_leader();
  RemoteManifest stored_manifest(const Log& log) const;
  void watch_objects();
  Offset lowest_local_start(Offset log_end_min) const;
  void check_new_start(NodeId node, Offset start);

  RunContext& run_;
  Ledger& ledger_;
  ClusterFaults& faults_;
  SimBucket& bucket_;
  BucketFaults& bucket_faults_;
  const TopicPartition name_{kArchiveTopic, 0};
  bool is_on_ = true;
  NodeId stale_node_ = kNoNode;  // gets no metadata
  Offset uploaded_end_ = 0;
  Offset given_up_end_ = 0;  // the earlier records were on no disk at some time during a switch
};

}  // namespace oncelog::tools::broker::simulation
