// Reading one request, and writing its answer.
#include "tools/broker/status/http_server.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <utility>

#include "tools/broker/net/lifetime.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::size_t kRequestBytesMax = 16 << 10;
constexpr std::int64_t kPatienceMs = 10'000;

/// The path of "GET /path?query HTTP/1.1"; empty when it is something else.
std::string path_of(const std::string& request) {
  const std::string line = request.substr(0, request.find("\r\n"));
  if (line.rfind("GET /", 0) != 0) return {};
  const std::size_t end = line.find(' ', 4);
  if (end == std::string::npos || line.compare(end, 6, " HTTP/") != 0) return {};
  return line.substr(4, line.find_first_of(" ?", 4) - 4);
}

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 404:
      return "Not Found";
    case 503:
      return "Service Unavailable";
    default:
      return "Bad Request";
  }
}

}  // namespace

class HttpServer::Client : public std::enable_shared_from_this<Client> {
 public:
  Client(HttpServer& server, Descriptor socket)
      : server_(server), loop_(server.loop_), socket_(std::move(socket)) {}

  Status start() {
    timer_ = loop_.after(kPatienceMs, guard(weak_from_this(), [this] { close(); }));
    return loop_.watch(socket_.get(), EPOLLIN | EPOLLOUT,
                       [this](std::uint32_t) { answering_ ? flush() : receive(); });
  }

 private:
  void receive() {
    std::array<char, 4096> part{};
    while (true) {
      const ssize_t got = ::recv(socket_.get(), part.data(), part.size(), 0);
      if (got < 0 && errno == EAGAIN) return;
      if (got <= 0) return close();
      request_.append(part.data(), static_cast<std::size_t>(got));
      const bool whole = request_.contains("\r\n\r\n");
      if (!whole && request_.size() < kRequestBytesMax) continue;
      answering_ = true;
      is_head_ = request_.starts_with("HEAD ");
      if (is_head_) request_ = "GET" + request_.substr(request_.find(' '));
      const std::string path = whole ? path_of(request_) : std::string();
      if (path.empty()) return answer({400, "text/plain", "only GET and HEAD are supported\n"});
      server_.handler_(
          path, guard(weak_from_this(), [this](const HttpAnswer& response) { answer(response); }));
      return;
    }
  }

  void answer(const HttpAnswer& answer) {
    // What is shown changes all the time, and nothing from elsewhere may run in the page.
    output_ = text(
        "HTTP/1.1 {} {}\r\nContent-Type: {}\r\nContent-Length: {}\r\nCache-Control: no-store\r\n"
        "Content-Security-Policy: default-src 'self'; script-src 'unsafe-inline'; style-src "
        "'unsafe-inline'\r\nX-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n",
        answer.status, reason_of(answer.status), answer.type, answer.body.size());
    if (!is_head_) output_ += answer.body;
    flush();
  }

  void flush() {
    while (sent_ < output_.size()) {
      const ssize_t took =
          ::send(socket_.get(), output_.data() + sent_, output_.size() - sent_, MSG_NOSIGNAL);
      if (took < 0 && errno == EAGAIN) return;
      if (took < 0) return close();
      sent_ += static_cast<std::size_t>(took);
    }
    if (!output_.empty()) close();
  }

  void close() {
    if (!socket_.is_open()) return;
    loop_.cancel(timer_);
    loop_.forget(socket_.get());
    ::shutdown(socket_.get(), SHUT_WR);
    socket_ = {};
    loop_.post([&server = server_, self = shared_from_this()] { server.clients_.erase(self); });
  }

  HttpServer& server_;
  EventLoop& loop_;
  Descriptor socket_;
  Loop::Timer timer_ = 0;
  std::string request_;
  bool answering_ = false;
  bool is_head_ = false;
  std::string output_;
  std::size_t sent_ = 0;
};

HttpServer::HttpServer(EventLoop& loop, Descriptor socket, Handler handler)
    : loop_(loop), socket_(std::move(socket)), handler_(std::move(handler)) {}

HttpServer::~HttpServer() = default;

Status HttpServer::start() {
  return loop_.watch(socket_.get(), EPOLLIN, [this](std::uint32_t) { accept_waiting(); });
}

void HttpServer::accept_waiting() {
  while (true) {
    Descriptor socket(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (!socket.is_open()) return;
    if (clients_.size() >= kConnectionsMax) continue;
    auto client = std::make_shared<Client>(*this, std::move(socket));
    if (client->start().ok()) clients_.insert(std::move(client));
  }
}

}  // namespace oncelog::tools::broker
