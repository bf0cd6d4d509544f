// The status page of a running broker: `/`, its data as JSON, and `/metrics` for Prometheus.
#pragma once

#include <string>

#include "tools/broker/status/http_server.h"
#include "tools/broker/status/security_metrics.h"

namespace oncelog::tools::broker {

class Broker;

/// `broker` outlives it.
HttpServer::Handler status_pages(Broker& broker, TlsContexts tls);

}  // namespace oncelog::tools::broker
