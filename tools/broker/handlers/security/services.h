// The parts of the broker that the ACL, SCRAM and quota APIs use.
#pragma once

#include "tools/broker/node/node.h"
#include "tools/broker/security/security_state.h"

namespace oncelog::tools::broker {

class SecurityChanges;

/// THREADS  the loop's.
class SecurityServices : public virtual Node {
 public:
  virtual SecurityState& security() = 0;
  /// REQUIRES: this is a single node.
  virtual SecurityChanges& security_changes() = 0;
};

}  // namespace oncelog::tools::broker
