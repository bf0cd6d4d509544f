// The parts of the broker that the metadata and admin APIs use.
#pragma once

#include "oncelog/store.h"

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

class ClusterMember;
class TopicChanges;

/// THREADS  the loop's.
class AdminServices : public virtual Node {
 public:
  virtual Coordination& coordination() = 0;
  virtual Store& store() = 0;
  /// Null on a single node.
  virtual ClusterMember* cluster() const = 0;
  /// REQUIRES: this is a single node.
  virtual TopicChanges& topic_changes() = 0;
};

}  // namespace oncelog::tools::broker
