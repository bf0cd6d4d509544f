// Headers from the client's side, and a blocking socket.
#include "tools/broker/server/client.h"

#include <sys/socket.h>

#include <cerrno>
#include <memory>

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

namespace oncelog::tools::broker {
namespace {

/// For the socket call that has just failed.
Error client_socket_error(const char* what) {
  if (errno != EAGAIN && errno != EINPROGRESS) return system_error(what);
  return make_error(ErrorCode::kBusy, std::string(what) + ": the broker did not respond in time");
}

}  // namespace

Wire begin_request(const RequestHeader& header) {
  Wire wire({});
  std::int32_t length = 0;
  wire.int32(length);
  RequestHeader written = header;
  describe(wire, written);
  wire.become(find_api(header.api)->format(header.version));
  wire.tags();
  return wire;
}

Wire open_answer(std::int16_t api, std::int16_t version, std::span<std::byte> frame) {
  Wire wire(frame, {});
  std::int32_t length = 0;
  std::int32_t correlation = 0;
  wire.int32(length);
  wire.int32(correlation);
  wire.become(find_api(api)->format(version));
  if (api != kApiVersionsKey) wire.tags();
  return wire;
}

Result<Client> Client::connect(const std::string& host, std::int32_t port,
                               std::int64_t timeout_ms) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
  if (failed != 0) return make_error(ErrorCode::kInvalidArgument, ::gai_strerror(failed)).at(host);
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(found, &::freeaddrinfo);
  Descriptor socket(::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  const timeval timeout{timeout_ms / 1000, timeout_ms % 1000 * 1000};
  const bool connected =
      socket.is_open() &&
      ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) == 0 &&
      ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)) == 0 &&
      ::connect(socket.get(), found->ai_addr, found->ai_addrlen) == 0 &&
      ::setsockopt(socket.get(), IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes)) == 0;
  if (!connected)
    return client_socket_error("cannot connect").at(host + ':' + std::to_string(port));
  return Client(std::move(socket));
}

Status Client::exchange(std::span<const std::byte> request) {
  while (!request.empty()) {
    const ssize_t sent = ::send(socket_.get(), request.data(), request.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno == EINTR) continue;
    if (sent < 0) return client_socket_error("cannot send");
    request = request.subspan(static_cast<std::size_t>(sent));
  }
  response_.resize(kLengthBytes);
  ONCELOG_TRY(receive(response_));
  std::int32_t length = 0;
  Wire(response_, {}).int32(length);
  if (length < 0) return make_error(ErrorCode::kCorruptBatch, "negative response length");
  response_.resize(kLengthBytes + static_cast<std::size_t>(length));
  return receive(std::span(response_).subspan(kLengthBytes));
}

Status Client::receive(std::span<std::byte> into) const {
  while (!into.empty()) {
    const ssize_t count = ::recv(socket_.get(), into.data(), into.size(), 0);
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) return client_socket_error("cannot receive");
    if (count == 0) return make_error(ErrorCode::kIo, "the broker has closed the connection");
    into = into.subspan(static_cast<std::size_t>(count));
  }
  return {};
}

}  // namespace oncelog::tools::broker
