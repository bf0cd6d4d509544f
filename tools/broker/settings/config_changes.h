// The parts of AlterConfigs and IncrementalAlterConfigs that a single node and a member share.
#pragma once

#include "tools/broker/protocol/messages/configs.h"

namespace oncelog::tools::broker {

/// Sets each value of `request`. The caller must delete the other values of each resource.
ChangeConfigsRequest as_incremental(AlterConfigsRequest request);

/// One result per resource, in order. It has an error if the resource or one of its names is
/// repeated, an operation is unknown, or a value is missing.
AlterConfigsResponse check_request_form(const ChangeConfigsRequest& request);

}  // namespace oncelog::tools::broker
