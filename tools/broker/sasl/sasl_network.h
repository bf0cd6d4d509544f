// Outgoing connections that log in with SASL.
#pragma once

#include <memory>

#include "tools/broker/net/loop.h"
#include "tools/broker/net/network.h"
#include "tools/broker/options/security_options.h"
#include "tools/broker/sasl/authentication_log.h"
#include "tools/broker/sasl/mechanism_client.h"

namespace oncelog::tools::broker {

/// Its links log in on every new connection before they send a request. Each step of the login has
/// the timeout of the first waiting request. A refused login fails the pending exchanges with kIo
/// and is logged as `login_failed`. If the peer limits the session (connections.max.reauth.ms), the
/// link replaces its connection after three quarters of that time, between two requests.
///
/// THREADS  the loop's. LIFETIME  `loop` outlives it.
class SaslNetwork final : public Network {
 public:
  SaslNetwork(Loop& loop, std::shared_ptr<Network> inner, SaslLogin login);

  std::unique_ptr<Link> link(Endpoint endpoint) override;

 private:
  class SaslLink;

  Loop& loop_;
  const std::shared_ptr<Network> inner_;
  const SaslLogin login_;
  SaltedPassword salted_password_;  // the last one computed, for all links
  AuthenticationLog log_{"login_failed"};
};

}  // namespace oncelog::tools::broker
