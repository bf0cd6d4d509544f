// Each frame is preceded by its length.
#include "tools/common/process/channel.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include <poll.h>

#include "storage/io/os_error.h"

namespace oncelog::tools {

Result<std::pair<Channel, Channel>> Channel::make_pair() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return os_error(errno, "cannot create a socket pair", {});
  return std::pair(Channel(ends[0]), Channel(ends[1]));
}

bool Channel::send_frame(std::vector<std::byte> frame) const {
  const std::size_t size = frame.size();
  const auto header = std::as_bytes(std::span(&size, 1));
  frame.insert(frame.begin(), header.begin(), header.end());
  for (std::span<const std::byte> left = frame; !left.empty();) {
    const ssize_t sent = ::send(descriptor(), left.data(), left.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EINTR) return false;
    if (sent > 0) left = left.subspan(static_cast<std::size_t>(sent));
  }
  return true;
}

Received Channel::receive_frame(std::vector<std::byte>& frame, Clock::time_point deadline) const {
  if (deadline != Clock::time_point::max() && !wait_readable(deadline)) return Received::kTimeout;
  std::size_t size = 0;
  if (!read_all(std::as_writable_bytes(std::span(&size, 1)))) return Received::kClosed;
  frame.resize(size);
  return read_all(frame) ? Received::kMessage : Received::kClosed;
}

bool Channel::wait_readable(Clock::time_point deadline) const {
  constexpr std::int64_t kSecondNs = 1'000'000'000;
  while (true) {
    const std::int64_t left_ns =
        std::max<std::int64_t>(0, std::chrono::nanoseconds(deadline - Clock::now()).count());
    const timespec timeout{left_ns / kSecondNs, left_ns % kSecondNs};
    pollfd socket{descriptor(), POLLIN, 0};
    const int ready = ::ppoll(&socket, 1, &timeout, nullptr);
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

bool Channel::read_all(std::span<std::byte> bytes) const {
  while (!bytes.empty()) {
    const ssize_t got = ::recv(descriptor(), bytes.data(), bytes.size(), 0);
    if (got == 0 || (got < 0 && errno != EINTR)) return false;
    if (got > 0) bytes = bytes.subspan(static_cast<std::size_t>(got));
  }
  return true;
}

}  // namespace oncelog::tools
