// The listening sockets and their connections.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "tools/broker/broker.h"
#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/event_loop.h"
#include "tools/broker/net/log_rate_limit.h"
#include "tools/broker/server/connection.h"
#include "tools/broker/server/loop_connections.h"
#include "tools/broker/server/unauthenticated_connections.h"
#include "tools/broker/tls/tls_reloader.h"

namespace oncelog::tools::broker {

/// A socket that listens; clients that connect wait until somebody accepts. `port` 0: any free one.
Result<Descriptor> listen_on(const std::string& address, std::int32_t port);
/// As `listen_on`, but connections are refused until a Server starts with the socket. An empty
/// `address` means all interfaces.
Result<Descriptor> bind_to(const std::string& address, std::int32_t port);
std::int32_t port_of(const Descriptor& socket);

/// At the connection limit, a new connection replaces one that has not authenticated yet.
///
/// THREADS  the main loop's, which accepts each connection and passes it to the network loop with
/// the fewest. LIFETIME  all loops have stopped before this is destroyed.
class Server {
 public:
  struct Limits {
    std::size_t connections_max = 10'000;
    std::size_t memory_bytes_max = std::size_t{64} << 20;  ///< of requests; see RequestMemory
    Connection::Limits connection = {};
    /// A listener that only brokers use gets this many connections even at the limit.
    std::size_t broker_connections_min = 1'000;
  };
  struct Socket {
    Descriptor descriptor;
    std::string listener = {};                  ///< its name; empty on a single node
    std::shared_ptr<TlsContext> tls = nullptr;  ///< for SSL and SASL_SSL
  };
  Server(EventLoop& loop, Broker& broker, Descriptor socket, const Limits& limits);
  /// The sockets share the limits.
  Server(EventLoop& loop, Broker& broker, std::vector<Socket> sockets, const Limits& limits);
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;
  ~Server() = default;

  /// Accepts from now on. kInvalidArgument: a listener uses TLS but has no certificate.
  Status start(const std::vector<EventLoop*>& network_loops = {});
  /// Accepts no more; gives requests that are under way `patience_ms`, then ends all connections.
  void close(std::int64_t patience_ms, const std::function<void()>& closed);
  std::size_t connection_count() const { return connections_.size(); }

 private:
  struct Admitted {
    std::string host;
    std::size_t loop = 0;
    bool is_broker = false;
  };

  Status resolve_host_limits();
  const char* refusal_of(const Admitted& wanted);
  void accept_waiting();
  bool accept_from(const Socket& listening);
  void admit(Descriptor socket, Connection::Peer peer);
  bool evict_unauthenticated();
  void remove(std::uint64_t id);

  void check_times_later();
  void check_times(std::int64_t due_ns);
  void end_idle(std::int64_t deadline_ms, const std::function<void()>& closed);

  EventLoop& loop_;
  Broker& broker_;
  std::vector<Socket> sockets_;  // empty after `close`
  const Limits limits_;
  const std::shared_ptr<RequestMemory> memory_;
  std::list<TlsReloader> reloaders_;
  std::deque<LoopConnections> loops_;
  std::vector<std::size_t> count_by_loop_;
  std::unordered_map<std::uint64_t, Admitted> connections_;  // by id
  std::unordered_map<std::string, std::int32_t> count_by_host_;
  std::unordered_map<std::string, std::int32_t> limit_by_host_;
  std::size_t broker_connections_ = 0;
  LogRateLimit refusals_{{.window_ms = 10'000, .lines_per_window = 20, .lines_per_source = 2}};
  UnauthenticatedConnections unauthenticated_;
  std::uint64_t last_id_ = 0;
  Loop::Timer accept_again_ = 0;
  const Status resolved_;  // the constructor looks up the hosts, before the loop runs
};

}  // namespace oncelog::tools::broker
