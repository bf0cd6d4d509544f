// Makes a stopped cluster look as if all its volumes had returned from snapshots: the bucket gets
// the uploads of a future that neither the brokers nor the controller remember.
#pragma once

#include <map>
#include <string>

#include "oncelog/remote.h"

#include "tools/torture/cluster/machines/broker_machine.h"

namespace oncelog::tools::broker::simulation {

struct LostFuture {
  LeaderEpoch epoch = 0;
  int batches = 0;  ///< each has the value "future"
  std::map<std::string, std::string> settings = {};
  bool begins_switch = false;  ///< it ends with the switch record of turning tiering off
  bool deletes_all = false;    ///< the manifest then has only a start offset
};

/// Continues the partition on a clone of its last leader's disk, and returns the new manifest.
Result<RemoteManifest> upload_lost_future(BrokerMachine& leader, const TopicPartition& name,
                                          const LostFuture& future);

}  // namespace oncelog::tools::broker::simulation
