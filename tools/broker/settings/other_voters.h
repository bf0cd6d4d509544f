// Recognizes the settings of a node that is only one part of a cluster.
#pragma once

#include "oncelog/result.h"

#include "tools/broker/options/broker_options.h"
#include "tools/broker/settings/settings_reader.h"

namespace oncelog::tools::broker {

/// Checks that a single node can take the place of the node that `given` describes. Errors, as from
/// `setting_error`:
/// - kInvalidArgument: the roles or controllers are invalid, another node is a controller, or the
///   node belongs to a ZooKeeper cluster.
Status check_no_other_voters(const BrokerSettings& given);

}  // namespace oncelog::tools::broker
