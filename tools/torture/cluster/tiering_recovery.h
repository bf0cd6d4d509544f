// The faults of tiered storage that need an unclean election or an operator.
#pragma once

#include "oncelog/sim_bucket.h"

#include "tools/torture/cluster/bucket_faults.h"
#include "tools/torture/cluster/cluster_faults.h"

namespace oncelog::tools::broker::simulation {

/// Creates a topic whose replicas have unequal local starts, draws one such fault, acts as the
/// guide tells an operator to, and checks which records remain. REQUIRES: the run is calm.
void run_tiering_recovery(RunContext& run, ClusterFaults& faults, SimBucket& bucket,
                          BucketFaults& bucket_faults);

}  // namespace oncelog::tools::broker::simulation
