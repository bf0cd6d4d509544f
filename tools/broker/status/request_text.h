// Requests, connections and loop lag as metrics.
#pragma once

#include <string>

#include "tools/broker/requests/request_metrics.h"

namespace oncelog::tools::broker {

/// In Prometheus' text format. An API appears after its first request.
std::string request_metrics_text(RequestMetrics& metrics);

}  // namespace oncelog::tools::broker
