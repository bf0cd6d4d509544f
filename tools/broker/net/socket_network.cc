// Connecting, sending requests and reading responses on a non-blocking socket.
#include "tools/broker/net/socket_network.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <span>
#include <string>
#include <utility>

#include <netinet/in.h>
#include <netinet/tcp.h>

#include "tools/broker/net/descriptor.h"
#include "tools/broker/net/output.h"
#include "tools/broker/net/resolver.h"
#include "tools/broker/net/scoped_timer.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kPrefixBytes = sizeof(std::int32_t);

class SocketLink final : public Link {
 public:
  SocketLink(EventLoop& loop, Endpoint endpoint, std::size_t response_bytes_max)
      : loop_(loop),
        endpoint_(std::move(endpoint)),
        response_bytes_max_(response_bytes_max),
        resolver_(loop),
        deferred_(loop) {}
  SocketLink(const SocketLink&) = delete;
  SocketLink& operator=(const SocketLink&) = delete;
  ~SocketLink() override {
    close_socket();
    for (const Pending& pending : pending_)
      loop_.cancel(pending.timer);
  }

  void exchange(Encoded request, std::int64_t timeout_ms, Done done) override {
    const Loop::Timer timer = loop_.after(timeout_ms, [this, timeout_ms] {
      fail(make_error(ErrorCode::kIo,
                      (is_connected_ ? "no response within " : "no connection within ") +
                          std::to_string(timeout_ms) + " ms"));
    });
    pending_.push_back({std::move(done), timer});
    output_.add(std::move(request));
    // A failure is reported later, because callbacks must not run inside this call.
    if (is_connected_) {
      if (Status sent = output_.send_to(socket_.get()); !sent.ok())
        deferred_.start(0, [this, sent] { fail(sent.error()); });
    } else if (!socket_.is_open() && !resolver_.is_busy()) {
      deferred_.start(0, [this] { resolve(); });
    }
  }
  bool has_connection() const override { return socket_.is_open(); }

 private:
  struct Pending {
    Done done;
    Loop::Timer timer = 0;
  };

  void resolve() {
    resolver_.resolve(endpoint_, [this](Result<SocketAddresses> found) {
      if (pending_.empty()) return;
      if (!found.ok()) return fail(found.error());
      addresses_ = std::move(found).value();
      // An address that timed out is not the first one again.
      const auto first = static_cast<std::ptrdiff_t>(failures_ % addresses_.size());
      std::rotate(addresses_.begin(), addresses_.begin() + first, addresses_.end());
      connect_next({});
    });
  }

  /// Tries the remaining addresses. `outcome` is that of the previous one.
  void connect_next(Status outcome) {
    while (!addresses_.empty()) {
      outcome = begin_connect(addresses_.front());
      addresses_.erase(addresses_.begin());
      if (outcome.ok()) return;
    }
    fail(outcome.error());
  }

  Status begin_connect(const SocketAddress& address) {
    close_socket();
    Descriptor socket(
        ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int yes = 1;
    const auto* const target = reinterpret_cast<const sockaddr*>(&address.storage);
    const bool is_begun =
        socket.is_open() &&
        ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) == 0 &&
        (::connect(socket.get(), target, address.size) == 0 || errno == EINPROGRESS);
    if (!is_begun) return system_error("cannot connect");
    ONCELOG_TRY(loop_.watch(socket.get(), EPOLLIN | EPOLLOUT | EPOLLRDHUP,
                            [this](std::uint32_t) { on_ready(); }));
    socket_ = std::move(socket);
    return {};
  }

  /// Whether the connection is established. An event alone does not show that: it may be a late one
  /// for an earlier descriptor with the same number.
  Result<bool> finish_connect() const {
    int error = 0;
    socklen_t size = sizeof(error);
    if (::getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0) {
      if (error != 0) errno = error;
      return system_error("cannot connect");
    }
    SocketAddress peer{{}, sizeof(sockaddr_storage)};
    return ::getpeername(socket_.get(), reinterpret_cast<sockaddr*>(&peer.storage), &peer.size) ==
           0;
  }

  void on_ready() {
    if (!is_connected_) {
      const Result<bool> connected = finish_connect();
      if (!connected.ok()) return connect_next(connected.status());
      if (!*connected) return;
      is_connected_ = true;
    }
    if (Status sent = output_.send_to(socket_.get()); !sent.ok()) return fail(sent.error());
    const std::weak_ptr<void> alive = alive_;
    while (!alive.expired()) {
      Result<ResponseFrame> frame = receive();
      if (!frame.ok()) return fail(frame.error());
      if (*frame == nullptr) return;
      const Pending pending = std::move(pending_.front());
      pending_.pop_front();
      loop_.cancel(pending.timer);
      pending.done(std::move(frame));
    }
  }

  /// The next whole response, or null if it has not arrived yet.
  Result<ResponseFrame> receive() {
    if (incoming_.empty()) incoming_.resize(kPrefixBytes);
    while (received_ < incoming_.size()) {
      const std::span<std::byte> room = std::span(incoming_).subspan(received_);
      const ssize_t count = ::recv(socket_.get(), room.data(), room.size(), 0);
      if (count < 0 && errno == EINTR) continue;
      if (count < 0 && errno == EAGAIN) return ResponseFrame();
      if (count < 0) return system_error("cannot receive");
      if (count == 0) return make_error(ErrorCode::kIo, "the peer closed the connection");
      if (pending_.empty()) return make_error(ErrorCode::kIo, "response without a request");
      received_ += static_cast<std::size_t>(count);
      if (received_ == kPrefixBytes) ONCELOG_TRY(make_room());
    }
    received_ = 0;
    return std::make_shared<std::vector<std::byte>>(std::exchange(incoming_, {}));
  }

  Status make_room() {
    std::int32_t length = 0;
    Wire(incoming_, {}).int32(length);
    if (length < 0 || static_cast<std::size_t>(length) > response_bytes_max_) {
      return make_error(ErrorCode::kIo, "response length " + std::to_string(length) +
                                            " is outside 0.." +
                                            std::to_string(response_bytes_max_) +
                                            "; the listener must be a PLAINTEXT Kafka listener");
    }
    incoming_.resize(kPrefixBytes + static_cast<std::size_t>(length));
    return {};
  }

  void close_socket() {
    if (socket_.is_open()) loop_.forget(socket_.get());
    socket_ = Descriptor();
    is_connected_ = false;
  }

  /// May destroy this link.
  void fail(Error error) {
    error.code = ErrorCode::kIo;
    error.path = format_endpoint(endpoint_);
    if (!is_connected_) ++failures_;
    close_socket();
    deferred_.cancel();
    output_ = {};
    incoming_ = std::vector<std::byte>();
    received_ = 0;
    const std::deque<Pending> failed = std::exchange(pending_, {});
    for (const Pending& pending : failed)
      loop_.cancel(pending.timer);
    const std::weak_ptr<void> alive = alive_;
    for (const Pending& pending : failed) {
      if (!alive.expired()) pending.done(error);
    }
  }

  EventLoop& loop_;
  const Endpoint endpoint_;
  const std::size_t response_bytes_max_;
  Resolver resolver_;
  SocketAddresses addresses_;  // not tried yet for this connection
  std::size_t failures_ = 0;   // to connect
  Descriptor socket_;
  bool is_connected_ = false;
  Output output_;
  std::deque<Pending> pending_;
  std::vector<std::byte> incoming_;  // the length, and then the whole frame
  std::size_t received_ = 0;         // of incoming_
  ScopedTimer deferred_;
  const std::shared_ptr<void> alive_ = std::make_shared<bool>();
};

}  // namespace

std::unique_ptr<Link> SocketNetwork::link(Endpoint endpoint) {
  return std::make_unique<SocketLink>(loop_, std::move(endpoint), response_bytes_max_);
}

}  // namespace oncelog::tools::broker
