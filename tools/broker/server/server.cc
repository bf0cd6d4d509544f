// Accepting connections, and ending them.
#include "tools/broker/server/server.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <utility>
#include <vector>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/resolver.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr int kBacklog = 1024;
constexpr std::int64_t kCheckMs = 1'000;
/// No descriptor is free: some connection has to end first.
constexpr std::int64_t kAcceptAgainMs = 100;
constexpr std::int64_t kEndAgainMs = 5;
/// Then those that are connected have their turn, however many more wait.
constexpr int kAcceptsMax = 64;

struct Address {
  sockaddr_storage bytes{};
  socklen_t size = sizeof(sockaddr_storage);

  sockaddr* get() { return reinterpret_cast<sockaddr*>(&bytes); }
};

Connection::Peer peer_of(Address& address) {
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  Connection::Peer peer;
  if (::getnameinfo(address.get(), address.size, host.data(), host.size(), port.data(), port.size(),
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return peer;
  }
  // An IPv4 client of a socket that also accepts IPv6.
  constexpr std::string_view kMapped = "::ffff:";
  peer.host = host.data();
  if (peer.host.starts_with(kMapped)) peer.host.erase(0, kMapped.size());
  const std::string_view digits = port.data();
  std::from_chars(digits.data(), digits.data() + digits.size(), peer.port);
  return peer;
}

}  // namespace

Result<Descriptor> bind_to(const std::string& address, std::int32_t port) {
  if (address.empty()) {
    Result<Descriptor> both_families = bind_to("::", port);
    if (both_families.ok()) return both_families;
    return bind_to("0.0.0.0", port);
  }
  const std::string where = text("{}:{}", address, port);
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_PASSIVE;
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(address.c_str(), std::to_string(port).c_str(), &wanted, &found);
  if (failed != 0) {
    return make_error(ErrorCode::kInvalidArgument, ::gai_strerror(failed)).at(where);
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  Descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int yes = 1;
  const bool is_bound =
      socket.is_open() &&
      ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof(yes)) == 0 &&
      ::bind(socket.get(), found->ai_addr, found->ai_addrlen) == 0;
  if (!is_bound) return system_error("cannot listen").at(where);
  return socket;
}

Result<Descriptor> listen_on(const std::string& address, std::int32_t port) {
  ONCELOG_TRY_ASSIGN(Descriptor socket, bind_to(address, port));
  if (::listen(socket.get(), kBacklog) != 0)
    return system_error("cannot listen").at(text("{}:{}", address, port));
  return socket;
}

std::int32_t port_of(const Descriptor& socket) {
  Address address;
  if (::getsockname(socket.get(), address.get(), &address.size) != 0) return 0;
  return peer_of(address).port;
}

Server::Server(EventLoop& loop, Broker& broker, Descriptor socket, const Limits& limits)
    : Server(loop, broker, std::vector<Socket>(), limits) {
  sockets_.push_back({std::move(socket)});
}

Server::Server(EventLoop& loop, Broker& broker, std::vector<Socket> sockets, const Limits& limits)
    : loop_(loop),
      broker_(broker),
      sockets_(std::move(sockets)),
      limits_(limits),
      memory_(std::make_shared<RequestMemory>(limits.memory_bytes_max)),
      resolved_(resolve_host_limits()) {}

Status Server::resolve_host_limits() {
  for (const auto& [host, limit] : broker_.options().connections_by_host) {
    const Result<SocketAddresses> found = look_up({host, 0}, 0);
    if (!found.ok())
      return make_error(
          ErrorCode::kInvalidArgument,
          text("max.connections.per.ip.overrides: {}: {}", host, found.error().message));
    for (const SocketAddress& each : *found) {
      Address address{each.storage, each.size};
      limit_by_host_[peer_of(address).host] = limit;
    }
  }
  return {};
}

Status Server::start(const std::vector<EventLoop*>& network_loops) {
  ONCELOG_TRY(resolved_);
  for (EventLoop* const loop : network_loops)
    loops_.emplace_back(*loop);
  if (loops_.empty()) loops_.emplace_back(loop_);
  count_by_loop_.resize(loops_.size());
  std::signal(SIGPIPE, SIG_IGN);  // sendfile has no MSG_NOSIGNAL
  for (Socket& socket : sockets_) {
    const std::optional<ClusterOptions>& cluster = broker_.options().cluster;
    if (cluster && socket.listener.empty()) socket.listener = cluster->inter_broker_listener;
    const bool needs_tls =
        socket.tls || uses_tls(broker_.options().security.of(socket.listener).protocol);
    if (needs_tls && !(socket.tls && socket.tls->has_certificate())) {
      return make_error(
          ErrorCode::kInvalidArgument,
          text("listener {} uses TLS but has no certificate; set ssl.keystore.location",
               socket.listener));
    }
    if (socket.tls) reloaders_.emplace_back(loop_, socket.tls);
    if (::listen(socket.descriptor.get(), kBacklog) != 0)
      return system_error("cannot listen").at(text("port {}", port_of(socket.descriptor)));
    ONCELOG_TRY(
        loop_.watch(socket.descriptor.get(), EPOLLIN, [this](std::uint32_t) { accept_waiting(); }));
  }
  check_times_later();
  return {};
}

void Server::accept_waiting() {
  bool has_more = false;
  for (const Socket& socket : sockets_)
    has_more = !accept_from(socket) || has_more;
  if (has_more) loop_.post([this] { accept_waiting(); });
}

/// Returns false if more connections may be waiting.
bool Server::accept_from(const Socket& listening) {
  for (int i = 0; i < kAcceptsMax; ++i) {
    Address address;
    Descriptor socket(::accept4(listening.descriptor.get(), address.get(), &address.size,
                                SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (socket.is_open()) {
      Connection::Peer peer = peer_of(address);
      peer.listener = listening.listener;
      peer.tls = listening.tls;
      admit(std::move(socket), std::move(peer));
      continue;
    }
    const int error = errno;
    if (error == EAGAIN) return true;
    if (error == EMFILE) evict_unauthenticated();
    if (error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM) {
      loop_.cancel(accept_again_);
      accept_again_ = loop_.after(kAcceptAgainMs, [this] { accept_waiting(); });
      return true;
    }
  }
  return false;
}

/// Null if the connection is admitted, possibly in place of an unauthenticated one.
const char* Server::refusal_of(const Admitted& wanted) {
  const auto own_limit = limit_by_host_.find(wanted.host);
  const auto count = count_by_host_.find(wanted.host);
  if ((count == count_by_host_.end() ? 0 : count->second) >=
      (own_limit == limit_by_host_.end() ? broker_.options().connections_per_ip_max
                                         : own_limit->second))
    return "connection limit of this address reached (see max.connections.per.ip)";
  const bool has_room = connections_.size() < limits_.connections_max ||
                        (wanted.is_broker && broker_connections_ < limits_.broker_connections_min);
  return has_room || evict_unauthenticated() ? nullptr
                                             : "connection limit reached (see --connections)";
}

void Server::admit(Descriptor socket, Connection::Peer peer) {
  const std::optional<ClusterOptions>& cluster = broker_.options().cluster;
  const auto least_used = std::ranges::min_element(count_by_loop_) - count_by_loop_.begin();
  const Admitted admitted{
      peer.host, static_cast<std::size_t>(least_used),
      cluster && cluster->listeners.size() > 1 && peer.listener == cluster->inter_broker_listener};
  if (const char* const why = refusal_of(admitted)) {
    ++broker_.request_metrics().refused_connections;
    if (refusals_.admit(loop_.now_ms(), peer.host))
      log_event(Level::kWarn, "refused", text("{}:{}", peer.host, peer.port),
                why + refusals_.take_suppressed_text("refusal"));
    return;
  }
  const int yes = 1;
  ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  const std::uint64_t id = ++last_id_;
  connections_.emplace(id, admitted);
  ++broker_.request_metrics().connections;
  ++count_by_loop_[admitted.loop];
  ++count_by_host_[admitted.host];
  if (admitted.is_broker) ++broker_connections_;
  if (peer.tls || uses_sasl(broker_.options().security.of(peer.listener).protocol))
    unauthenticated_.add(peer.host, id);
  LoopConnections& owner = loops_[admitted.loop];
  const auto on_main = [this, &owner](const Loop::Task& task) {
    return [this, &owner, task] { run_on(loop_, owner.loop(), task); };
  };
  const Connection::Callbacks callbacks{
      on_main([this, id, host = peer.host] { unauthenticated_.remove(host, id); }),
      on_main([this, id] { remove(id); })};
  run_on(owner.loop(), loop_,
         [&owner, id, callbacks,
          connection = std::make_shared<Connection>(
              owner.loop(), broker_, std::move(socket), std::move(peer), limits_.connection,
              *memory_)] { owner.add(id, connection, callbacks); });
}

/// Returns false if every connection is authenticated.
bool Server::evict_unauthenticated() {
  const std::optional<std::uint64_t> id = unauthenticated_.next_to_close();
  if (!id) return false;
  LoopConnections& owner = loops_[connections_.at(*id).loop];
  run_on(owner.loop(), loop_, [&owner, evicted = *id] {
    owner.close(evicted,
                "closed before authentication, because the connection limit was reached (see "
                "--connections)");
  });
  remove(*id);
  return true;
}

void Server::remove(std::uint64_t id) {
  const auto found = connections_.find(id);
  if (found == connections_.end()) return;
  const Admitted& admitted = found->second;
  unauthenticated_.remove(admitted.host, id);
  --count_by_loop_[admitted.loop];
  if (--count_by_host_.at(admitted.host) == 0) count_by_host_.erase(admitted.host);
  if (admitted.is_broker) --broker_connections_;
  connections_.erase(found);
  --broker_.request_metrics().connections;
}

void Server::check_times_later() {
  const std::int64_t due_ns = broker_.options().io->clock().monotonic_ns() + kCheckMs * 1'000'000;
  loop_.after(kCheckMs, [this, due_ns] { check_times(due_ns); });
}

void Server::check_times(std::int64_t due_ns) {
  memory_->excuse(static_cast<std::size_t>(broker_.backlog().stalled_bytes(loop_.now_ms())));
  for (LoopConnections& owner : loops_) {
    run_on(owner.loop(), loop_, [this, &owner, due_ns] {
      broker_.request_metrics().loop_lag.add(broker_.options().io->clock().monotonic_ns() - due_ns);
      owner.check_times();
    });
  }
  check_times_later();
}

void Server::close(std::int64_t patience_ms, const std::function<void()>& closed) {
  for (const Socket& socket : sockets_)
    loop_.forget(socket.descriptor.get());
  sockets_.clear();
  reloaders_.clear();

  end_idle(loop_.now_ms() + patience_ms, closed);
}

void Server::end_idle(std::int64_t deadline_ms, const std::function<void()>& closed) {
  const bool late = loop_.now_ms() >= deadline_ms;
  for (LoopConnections& owner : loops_)
    run_on(owner.loop(), loop_, [&owner, late] { owner.finish(late); });
  if (connections_.empty()) return closed();
  loop_.after(kEndAgainMs, [this, deadline_ms, closed] { end_idle(deadline_ms, closed); });
}

}  // namespace oncelog::tools::broker
