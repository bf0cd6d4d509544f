// The parts of the broker that Produce, Fetch and the offset lookups use.
#pragma once

#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"
#include "tools/broker/requests/copied_records.h"
#include "tools/broker/requests/held_files.h"
#include "tools/broker/requests/rejection_log.h"

namespace oncelog::tools::broker {

class ReplicaManager;

/// THREADS  the loop's.
class RecordServices : public virtual Node {
 public:
  virtual Coordination& coordination() = 0;
  virtual const HeldFiles& held_files() const = 0;
  virtual const CopiedRecords& copied_records() const = 0;
  virtual RejectionLog& rejections() = 0;
  /// REQUIRES: this is a member of a cluster, and it is serving.
  virtual ReplicaManager& replicas() = 0;
};

}  // namespace oncelog::tools::broker
