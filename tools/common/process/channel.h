// Typed messages between two processes of this program, over a Unix stream socket.
//
// A message that was sent can be received even after its sender was killed. One that the kill
// interrupted is dropped.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "oncelog/result.h"

#include "storage/io/unique_fd.h"
#include "tools/common/process/packed.h"

namespace oncelog::tools {

enum class Received : std::uint8_t { kMessage, kTimeout, kClosed };

/// One end of a connection. THREADS  several threads may send messages of at most 1 KiB at once.
class Channel {
 public:
  using Clock = std::chrono::steady_clock;

  static Result<std::pair<Channel, Channel>> make_pair();
  Channel() = default;

  /// Blocks while the socket is full. Returns false if the other end is closed.
  template <class T>
  bool send(const T& message) const {
    PackWriter writer;
    writer.put(message);
    return send_frame(writer.take());
  }
  /// Returns a waiting message even after the deadline. REQUIRES: it was sent as a `T`.
  template <class T>
  Received receive(T& message, Clock::time_point deadline = Clock::time_point::max()) const {
    std::vector<std::byte> frame;
    const Received received = receive_frame(frame, deadline);
    if (received == Received::kMessage) PackReader(frame).get(message);
    return received;
  }

  int descriptor() const { return socket_.get(); }
  bool is_open() const { return socket_.valid(); }

 private:
  explicit Channel(int socket) : socket_(socket) {}
  bool send_frame(std::vector<std::byte> frame) const;
  Received receive_frame(std::vector<std::byte>& frame, Clock::time_point deadline) const;
  bool wait_readable(Clock::time_point deadline) const;
  bool read_all(std::span<std::byte> bytes) const;

  UniqueFd socket_;
};

}  // namespace oncelog::tools
