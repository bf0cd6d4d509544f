// Kafka's names for its error codes, for log lines and messages.
#pragma once

#include <string>

#include "tools/broker/protocol/errors.h"

namespace oncelog::tools::broker {

/// Such as "STALE_BROKER_EPOCH", or "error code 200" for one without an enumerator.
std::string error_name(KafkaError error);

}  // namespace oncelog::tools::broker
