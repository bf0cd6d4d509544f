// The sockets, certificates and outgoing networks of `oncelog serve`.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/broker.h"
#include "tools/broker/commands/given_settings.h"
#include "tools/broker/commands/serve_arguments.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/server/server.h"
#include "tools/broker/status/security_metrics.h"
#include "tools/broker/status/status_service.h"

namespace oncelog::tools {

/// Applies --listen, --port and --advertise to a single node's first listener, and refuses them for
/// a member. Errors: kInvalidArgument, as from `setting_error`.
Status apply_listener_flags(const ServeArguments& arguments, broker::BrokerOptions& options);

/// Errors: those of `TlsContext::load`, with the line of the setting that causes them.
Result<broker::TlsContexts> load_tls_contexts(const broker::BrokerOptions& options,
                                              const GivenSettings& settings);

/// Returns the sockets of all addresses of the listeners, and completes their addresses in
/// `options`.
Result<std::vector<broker::Server::Socket>> bind_listeners(broker::BrokerOptions& options,
                                                           const broker::TlsContexts& tls);

/// The address of --monitoring, if it is given. Errors: kInvalidArgument.
Result<std::optional<broker::Endpoint>> monitoring_address(const ServeArguments& arguments);

/// HOST:PORT, or empty.
struct StatusAddresses {
  std::string page;
  std::string monitoring;
};
/// Opens the ports of --status-port and --monitoring.
Result<StatusAddresses> start_status_service(const ServeArguments& arguments,
                                             broker::StatusService& service);

/// The network for connections to that listener of other nodes.
std::shared_ptr<broker::Network> network_for(broker::EventLoop& loop, const std::string& listener,
                                             const broker::SecurityOptions& security,
                                             const broker::TlsContexts& tls);

}  // namespace oncelog::tools
