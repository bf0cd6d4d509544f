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
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/net/output.h"
#include "tools/broker/net/resolver.h"
#include "tools/broker/net/scoped_timer.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kPrefixBytes = sizeof(std::int32_t);

class SocketLink final : public Link {
 public:
  SocketLink(EventLoop& loop, SocketNetwork& network, Endpoint endpoint,
             std::size_t response_bytes_max)
      : loop_(loop),
        network_(network),
        endpoint_(std::move(endpoint)),
        response_bytes_max_(response_bytes_max),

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
      const char* const awaited = is_established_ ? "response"
                                  : is_connected_ ? "TLS handshake"
                                                  : "connection";
      fail(make_error(ErrorCode::kIo, std::string("no ") + awaited + " within " +
                                          std::to_string(timeout_ms) + " ms"));
    });
    pending_.push_back({std::move(done), timer});
    output_.add(std::move(request));
    // A failure is reported later, because callbacks must not run inside this call.
    if (is_established_) {
      if (Status sent = output_.send_to(*stream_); !sent.ok())
        deferred_.start(0, [this, sent] { fail(sent.error()); });
    } else if (!stream_ && !is_resolving_) {
      deferred_.start(0, [this] { resolve(); });
    }
  }
  bool has_connection() const override { return stream_ != nullptr; }

 private:
  struct Pending {
    Done done;
    Loop::Timer timer = 0;
  };

  void resolve() {
    is_resolving_ = true;
    network_.addresses().resolve(endpoint_, guard(lifetime_, [this](Result<SocketAddresses> found) {
                                   is_resolving_ = false;
                                   if (pending_.empty()) return;
                                   if (!found.ok()) return fail(found.error());
                                   addresses_ = std::move(found).value();
                                   connect_next({});
                                 }));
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
    // After a normal close the kernel would keep retransmitting an abandoned request, such as a
    // transaction marker, which could then end the producer's next transaction.
    const linger reset{.l_onoff = 1, .l_linger = 0};
    const auto* const target = reinterpret_cast<const sockaddr*>(&address.storage);
    const bool is_begun =
        socket.is_open() &&
        ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) == 0 &&
        ::setsockopt(socket.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) == 0 &&
        (::connect(socket.get(), target, address.size) == 0 || errno == EINPROGRESS);
    if (!is_begun) return system_error("cannot connect");
    ONCELOG_TRY(loop_.watch(socket.get(), EPOLLIN | EPOLLOUT | EPOLLRDHUP,
                            [this](std::uint32_t events) { on_ready(events); }));
    stream_ = network_.open_stream(std::move(socket), endpoint_);
    return {};
  }

  /// Whether the socket is connected.
  Result<bool> finish_connect() const {
    int error = 0;
    socklen_t size = sizeof(error);
    if (::getsockopt(stream_->descriptor(), SOL_SOCKET, SO_ERROR, &error, &size) != 0 ||
        error != 0) {
      if (error != 0) errno = error;
      return system_error("cannot connect");
    }
    SocketAddress peer{{}, sizeof(sockaddr_storage)};
    return ::getpeername(stream_->descriptor(), reinterpret_cast<sockaddr*>(&peer.storage),
                         &peer.size) == 0;
  }

  void on_ready(std::uint32_t events) {
    if (!is_connected_) {
      const Result<bool> connected = finish_connect();
      if (!connected.ok()) return connect_next(connected.status());
      if (!*connected) return;
      is_connected_ = true;
    }
    stream_->notify(events);
    if (!is_established_) {
      const Result<bool> established = stream_->establish();
      if (!established.ok()) return fail(established.error());
      if (!*established) return;
      is_established_ = true;
      stream_->read_ahead();
    }
    if (Status sent = output_.send_to(*stream_); !sent.ok()) return fail(sent.error());
    const Lifetime::Token alive = lifetime_.token();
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
      if (!stream_->is_readable()) return ResponseFrame();
      ONCELOG_TRY_ASSIGN(const std::size_t count,
                         stream_->read(std::span(incoming_).subspan(received_)));
      if (count == 0) continue;
      if (pending_.empty()) return make_error(ErrorCode::kIo, "response without a request");
      received_ += count;
      if (received_ == kPrefixBytes) ONCELOG_TRY(make_room());
    }
    received_ = 0;
    return std::make_shared<std::vector<std::byte>>(std::exchange(incoming_, {}));
  }

  Status make_room() {
    std::int32_t length = 0;
    Wire(incoming_, {}).int32(length);
    if (!stream_->is_encrypted() && looks_like_tls(static_cast<std::uint32_t>(length))) {
      return make_error(ErrorCode::kPolicyViolation,
                        "the peer's listener uses TLS, but this broker connects without it; check "
                        "listener.security.protocol.map");
    }
    if (length < 0 || static_cast<std::size_t>(length) > response_bytes_max_) {
      return make_error(ErrorCode::kIo, "response length " + std::to_string(length) +
                                            " is outside 0.." +
                                            std::to_string(response_bytes_max_) +
                                            "; the peer must be a Kafka listener");
    }
    incoming_.resize(kPrefixBytes + static_cast<std::size_t>(length));
    return {};
  }

  void close_socket() {
    if (stream_) loop_.forget(stream_->descriptor());
    stream_ = nullptr;
    is_connected_ = is_established_ = false;
  }

  /// May destroy this link.
  void fail(Error error) {
    error.path = format_endpoint(endpoint_);
    network_.report_failure(error);
    error.code = ErrorCode::kIo;
    if (stream_ && !is_established_) network_.addresses().report_failure(endpoint_);
    close_socket();
    deferred_.cancel();
    output_ = {};
    incoming_ = std::vector<std::byte>();
    received_ = 0;
    const std::deque<Pending> failed = std::exchange(pending_, {});
    for (const Pending& pending : failed)
      loop_.cancel(pending.timer);
    const Lifetime::Token alive = lifetime_.token();
    for (const Pending& pending : failed) {
      if (!alive.expired()) pending.done(error);
    }
  }

  EventLoop& loop_;
  SocketNetwork& network_;
  const Endpoint endpoint_;
  const std::size_t response_bytes_max_;
  SocketAddresses addresses_;  // not tried yet for this connection
  bool is_resolving_ = false;
  std::unique_ptr<Stream> stream_;
  bool is_connected_ = false;
  bool is_established_ = false;  // the handshake is complete too
  Output output_;
  std::deque<Pending> pending_;
  std::vector<std::byte> incoming_;  // the length, and then the whole frame
  std::size_t received_ = 0;         // of incoming_
  ScopedTimer deferred_;
  Lifetime lifetime_;
};

}  // namespace

std::unique_ptr<Link> SocketNetwork::link(Endpoint endpoint) {
  return std::make_unique<SocketLink>(loop_, *this, std::move(endpoint), response_bytes_max_);
}

std::unique_ptr<Stream> SocketNetwork::open_stream(Descriptor socket,
                                                   const Endpoint& /*endpoint*/) {
  return std::make_unique<Stream>(std::move(socket));
}

void SocketNetwork::report_failure(const Error& error) {
  if (error.code != ErrorCode::kPolicyViolation) return;
  if (!failure_lines_.admit(loop_.now_ms(), to_string(error))) return;
  log_event(
      Level::kWarn, "tls_failed", error.path,
      text("cannot connect: {}{}", error.message, failure_lines_.take_suppressed_text("failure")));
}

}  // namespace oncelog::tools::broker
