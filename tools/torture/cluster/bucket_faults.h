// Makes the requests to the bucket fail for a while.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "oncelog/sim_bucket.h"

#include "tools/torture/cluster/cluster_faults.h"

namespace oncelog::tools::broker::simulation {

class BucketFaults {
 public:
  /// `bucket` outlives this.
  BucketFaults(RunContext& run, SimBucket& bucket);
  BucketFaults(const BucketFaults&) = delete;
  BucketFaults& operator=(const BucketFaults&) = delete;
  ~BucketFaults() { bucket_.on_request(nullptr); }

  std::vector<ClusterFaults::Kind> kinds();
  bool inject(BucketFault fault, std::uint32_t percent);
  /// In addition, fails the writes of the manifest of `name` for `ms`. Other replicas still read
  /// it, so this is an outage that only the leader has.
  void refuse_manifest_writes(const TopicPartition& name, std::int64_t ms);
  /// Fails every request until `end`.
  void begin_outage();
  /// Starts one of the kinds.
  void inject_any() { run_.any_of(kinds()).inject(); }
  /// Ends the current fault, and delivers the late writes.
  void end();

 private:
  BucketFault choose(const BucketRequest& request);

  RunContext& run_;
  SimBucket& bucket_;
  BucketFault fault_ = BucketFault::kNone;
  std::uint32_t percent_ = 0;
  std::int64_t end_ms_ = 0;
  std::string refused_prefix_;
  std::int64_t refusal_end_ms_ = 0;
};

}  // namespace oncelog::tools::broker::simulation
