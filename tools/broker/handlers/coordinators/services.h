// The parts of the broker that the group and transaction APIs use.
#pragma once

#include <memory>

#include "storage/base/assert.h"
#include "tools/broker/authorization/access.h"
#include "tools/broker/coordination/coordination.h"
#include "tools/broker/node/node.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class CoordinatorServices : public virtual Node {
 public:
  virtual Coordination& coordination() = 0;
  virtual Access access(const RequestContext& context) = 0;
  /// For longer than its session timeout, so other brokers may have taken its leaderships.
  virtual bool has_lost_controller() const = 0;

  // REQUIRES for these: Coordination::has_coordinators, or a key for which `check` succeeds.

  /// Workers may keep it for a short time after the broker is destroyed.
  std::shared_ptr<OffsetStore> offsets() { return coordination().offsets(); }
  Groups& groups() {
    Groups* const found = coordination().groups();
    ONCELOG_ASSERT(found != nullptr);
    return *found;
  }
  TransactionCoordinator& coordinator() {
    TransactionCoordinator* const found = coordination().transactions();
    ONCELOG_ASSERT(found != nullptr);
    return *found;
  }
};

}  // namespace oncelog::tools::broker
