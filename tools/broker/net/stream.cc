// recv and send.
#include "tools/broker/net/stream.h"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>

namespace oncelog::tools::broker {
namespace {

/// `call` makes the system call with the given flags.
template <class Call>
Result<std::size_t> sent_by(const Call& call, bool has_more) {
  while (true) {
    const ssize_t sent = call(MSG_NOSIGNAL | (has_more ? MSG_MORE : 0));
    if (sent >= 0) return static_cast<std::size_t>(sent);
    if (errno == EAGAIN) return std::size_t{0};
    if (errno != EINTR) return system_error("cannot send");
  }
}

}  // namespace

void Stream::notify(std::uint32_t epoll_events) {
  if ((epoll_events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) has_hung_up_ = true;
  if (has_hung_up_ || (epoll_events & EPOLLIN) != 0) is_readable_ = true;
}

Result<std::size_t> Stream::read(std::span<std::byte> room) {
  const ssize_t count = ::recv(socket_.get(), room.data(), room.size(), 0);
  if (count == 0) return make_error(ErrorCode::kIo, "the peer closed the connection");
  if (count < 0) {
    if (errno != EAGAIN && errno != EINTR) return system_error("cannot receive");
    is_readable_ = errno == EINTR;
    return std::size_t{0};
  }
  // After a short read the socket is empty, and an event reports the next bytes.
  is_readable_ = has_hung_up_ || count == std::ssize(room);
  return static_cast<std::size_t>(count);
}

bool Stream::is_exhausted() {
  char next = 0;
  return ::recv(socket_.get(), &next, 1, MSG_PEEK | MSG_DONTWAIT) == 0;
}

Result<std::size_t> Stream::write(std::span<const std::byte> bytes, bool has_more) {
  return sent_by([&](int flags) { return ::send(descriptor(), bytes.data(), bytes.size(), flags); },
                 has_more);
}

Result<std::size_t> Stream::write_pieces(std::span<iovec> pieces, bool has_more) const {
  msghdr message{};
  message.msg_iov = pieces.data();
  message.msg_iovlen = pieces.size();
  return sent_by([&](int flags) { return ::sendmsg(descriptor(), &message, flags); }, has_more);
}

}  // namespace oncelog::tools::broker
