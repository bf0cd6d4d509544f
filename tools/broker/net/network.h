// Outgoing connections, as an interface: sockets in the real broker, memory in the simulator.
//
// THREADS  the loop's.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

struct Endpoint {
  std::string host;  ///< a name or an address; IPv6 without brackets
  std::int32_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

/// "host:port", with brackets around an IPv6 address.
inline std::string format_endpoint(const Endpoint& endpoint) {
  const bool is_ipv6 = endpoint.host.contains(':');
  return (is_ipv6 ? '[' + endpoint.host + ']' : endpoint.host) + ':' +
         std::to_string(endpoint.port);
}

/// A whole response, including its 4-byte length.
using ResponseFrame = std::shared_ptr<std::vector<std::byte>>;

/// One connection to an endpoint. It connects on demand, and again after a failure. Destroying it
/// closes the connection and drops the callbacks that have not run; a callback may do that.
class Link {
 public:
  using Done = std::function<void(Result<ResponseFrame>)>;

  Link() = default;
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;
  virtual ~Link() = default;

  /// Sends a whole request frame, including its length, without waiting for earlier responses.
  /// Callbacks run in the order of the calls, and never inside this one. A connection failure or a
  /// timeout closes the connection and fails every pending exchange with kIo; the peer may or may
  /// not have executed those requests.
  virtual void exchange(Encoded request, std::int64_t timeout_ms, Done done) = 0;
  /// False if the next exchange would open a new connection. A link overrides this if it can lose
  /// its connection without failing an exchange.
  virtual bool has_connection() const { return true; }
};

/// LIFETIME  outlives its links.
class Network {
 public:
  Network() = default;
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;
  virtual ~Network() = default;

  /// Does no I/O.
  virtual std::unique_ptr<Link> link(Endpoint endpoint) = 0;
};

}  // namespace oncelog::tools::broker
