// The Network of the real broker: non-blocking TCP sockets on the event loop.
#pragma once

#include <cstddef>
#include <memory>

#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/network.h"

namespace oncelog::tools::broker {

/// Host names are resolved off the loop, for each new connection, and every address is tried.
class SocketNetwork final : public Network {
 public:
  static constexpr std::size_t kResponseBytesMax = std::size_t{256} << 20;

  /// A response larger than `response_bytes_max` fails its connection. `loop` outlives the links.
  explicit SocketNetwork(EventLoop& loop, std::size_t response_bytes_max = kResponseBytesMax)
      : loop_(loop), response_bytes_max_(response_bytes_max) {}

  std::unique_ptr<Link> link(Endpoint endpoint) override;

 private:
  EventLoop& loop_;
  const std::size_t response_bytes_max_;
};

}  // namespace oncelog::tools::broker
