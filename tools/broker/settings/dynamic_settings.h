// Validates changes of dynamic broker settings. Kafka's controller stores them unchecked, and
// relies on the broker that forwards them.
//
// The checks are Kafka's, except for those that need a Java broker's state, such as its classes,
// key stores, listeners and thread counts. Such changes should be sent to a Java broker.
#pragma once

#include <map>
#include <string>

#include "tools/broker/options/broker_options.h"
#include "tools/broker/protocol/messages/configs.h"
#include "tools/broker/requests/refusal.h"

namespace oncelog::tools::broker {

/// `stored` has the dynamic settings by resource name, without those that the request replaces. An
/// invalid stored value does not prevent other changes, and can always be deleted.
Refusal check_broker_changes(const BrokerOptions& options,
                             std::map<std::string, TopicConfig> stored,
                             const ChangeConfigsRequest::Resource& resource);

}  // namespace oncelog::tools::broker
