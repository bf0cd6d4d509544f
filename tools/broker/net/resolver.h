// Resolves a host name without blocking the event loop.
#pragma once

#include <sys/socket.h>

#include <functional>
#include <memory>
#include <vector>

#include "oncelog/result.h"

#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/network.h"

namespace oncelog::tools::broker {

struct SocketAddress {
  sockaddr_storage storage = {};
  socklen_t size = 0;
};
using SocketAddresses = std::vector<SocketAddress>;

/// Blocks. `flags` are those of getaddrinfo.
Result<SocketAddresses> look_up(const Endpoint& endpoint, int flags);

/// Each lookup has a thread of its own. In the loop's pool it could wait for disk work and delay a
/// heartbeat, and a name server that hangs would delay the shutdown.
///
/// THREADS  the loop's. LIFETIME  destroying it abandons the lookup and drops its callback.
class Resolver {
 public:
  using Done = std::function<void(Result<SocketAddresses>)>;

  explicit Resolver(EventLoop& loop) : loop_(loop) {}
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;
  ~Resolver();

  /// `done` runs inside this call for a numeric address, or if the lookup cannot start.
  /// REQUIRES: !is_busy()
  void resolve(const Endpoint& endpoint, const Done& done);
  bool is_busy() const { return lookup_ != nullptr; }

 private:
  struct Lookup;

  Status start(const Endpoint& endpoint, const Done& done);
  std::shared_ptr<Lookup> release();

  EventLoop& loop_;
  std::shared_ptr<Lookup> lookup_;
};

}  // namespace oncelog::tools::broker
