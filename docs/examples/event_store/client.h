// A connection with one request in progress at a time, so that its replies are in order.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

#include <poll.h>

struct Client {
  static constexpr std::size_t kLineBytesMax = 4096;

  int socket = -1;          ///< -1 once it is closed
  std::string input = {};   ///< starts with the current request
  std::string output = {};  ///< the reply that is being sent
  bool is_waiting = false;  ///< for a callback; without a reply, the request then runs again

  bool has_line() const { return input.find('\n') != std::string::npos; }
  bool is_ready() const { return socket >= 0 && has_line() && output.empty() && !is_waiting; }
  short interest() const { return short(!output.empty() ? POLLOUT : has_line() ? 0 : POLLIN); }

  /// Ends the current request.
  void reply(const std::string& text) {
    output = text + '\n';
    input.erase(0, input.find('\n') + 1);
    is_waiting = false;
  }

  /// Call this when `poll` reports an event. Without an interest, that is a hangup.
  void transfer() {
    ssize_t bytes = 0;
    if (interest() == POLLOUT) {
      bytes = ::send(socket, output.data(), output.size(), MSG_NOSIGNAL);
      if (bytes > 0) output.erase(0, static_cast<std::size_t>(bytes));
    } else if (interest() == POLLIN && input.size() < kLineBytesMax) {
      std::array<char, kLineBytesMax> chunk{};
      bytes = ::recv(socket, chunk.data(), kLineBytesMax - input.size(), 0);
      if (bytes > 0) input.append(chunk.data(), static_cast<std::size_t>(bytes));
      if (input.size() == kLineBytesMax && !has_line()) output = "ERR the line is too long\n";
    }
    if (bytes > 0) return;
    ::close(socket);
    socket = -1;
  }
};
