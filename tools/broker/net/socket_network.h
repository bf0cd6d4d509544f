// The Network of the real broker: non-blocking TCP sockets on the event loop.
#pragma once

#include <cstddef>
#include <memory>

#include "tools/broker/net/address_book.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/log_rate_limit.h"
#include "tools/broker/net/network.h"
#include "tools/broker/net/stream.h"

namespace oncelog::tools::broker {

/// Host names are resolved off the loop, and every address is tried.
class SocketNetwork : public Network {
 public:
  static constexpr std::size_t kResponseBytesMax = std::size_t{256} << 20;

  /// A response larger than `response_bytes_max` fails its connection. `loop` outlives the links.
  explicit SocketNetwork(EventLoop& loop, std::size_t response_bytes_max = kResponseBytesMax)
      : loop_(loop), response_bytes_max_(response_bytes_max) {}

  std::unique_ptr<Link> link(Endpoint endpoint) override;

  /// Links call this for each new socket, which may not be connected yet.
  virtual std::unique_ptr<Stream> open_stream(Descriptor socket, const Endpoint& endpoint);
  /// Links call this for each failed connection. Logs TLS failures, because most callers retry
  /// without a message. The path of the error is the endpoint, and the code is that of `Stream`.
  void report_failure(const Error& error);
  AddressBook& addresses() { return addresses_; }

 private:
  EventLoop& loop_;
  AddressBook addresses_{loop_};
  const std::size_t response_bytes_max_;
  LogRateLimit failure_lines_{{.window_ms = 30'000, .lines_per_window = 20, .lines_per_source = 1}};
};

}  // namespace oncelog::tools::broker
