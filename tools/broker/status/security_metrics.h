// Authentication, authorization and certificates as metrics.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "tools/broker/tls/tls_context.h"

namespace oncelog::tools::broker {

class Broker;

/// By the name of the listener, for those that use TLS.
using TlsContexts = std::map<std::string, std::shared_ptr<TlsContext>>;

/// In Prometheus' text format. THREADS  the loop's.
std::string security_metrics_text(Broker& broker, const TlsContexts& tls);

}  // namespace oncelog::tools::broker
