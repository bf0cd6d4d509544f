// Outgoing connections with TLS.
#pragma once

#include <memory>
#include <utility>

#include "tools/broker/net/socket_network.h"
#include "tools/broker/tls/tls_context.h"
#include "tools/broker/tls/tls_reloader.h"

namespace oncelog::tools::broker {

/// Keeps the context reloaded.
class TlsNetwork final : public SocketNetwork {
 public:
  TlsNetwork(EventLoop& loop, std::shared_ptr<TlsContext> context)
      : SocketNetwork(loop), context_(std::move(context)), reloader_(loop, context_) {}

  std::unique_ptr<Stream> open_stream(Descriptor socket, const Endpoint& endpoint) override {
    return context_->connect(std::move(socket), endpoint.host);
  }

 private:
  const std::shared_ptr<TlsContext> context_;
  TlsReloader reloader_;
};

}  // namespace oncelog::tools::broker
