// The startup lines about listeners and their protection.
#pragma once

#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/server/server.h"

namespace oncelog::tools {

/// Warns of unprotected listeners and files, and of certificates that clients would refuse.
/// `sockets` is the result of `bind_listeners`.
void warn_of_weak_security(const broker::BrokerOptions& options,
                           const std::vector<broker::Server::Socket>& sockets);

/// Logs a `listening` event for each one.
void report_listeners(const broker::BrokerOptions& options);

/// Warns if a single node has only SCRAM listeners and no user. `node` is open.
void warn_of_missing_users(broker::Broker& node);

}  // namespace oncelog::tools
