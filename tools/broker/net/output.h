// Answers on their way into a socket.
#pragma once

#include <cstddef>
#include <deque>

#include "oncelog/result.h"

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// Ranges of files go from the page cache to the socket by themselves: a reader that is slow holds
/// files open, and only the memory of the newest batches. THREADS  one.
class Output {
 public:
  /// Small messages are joined to the one before them and sent in the same system call.
  void add(Encoded message);
  bool is_empty() const { return messages_.empty(); }
  /// Sends what the socket takes now. An error when the other end is gone.
  Status send_to(int socket);

 private:
  /// What the socket took; 0: nothing now.
  Result<std::size_t> send_some(int socket);

  std::deque<Encoded> messages_;
  // How far the first one has gone.
  std::size_t sent_ = 0;        // of its bytes
  std::size_t file_ = 0;        // of its ranges
  std::int64_t file_sent_ = 0;  // of that range
};

}  // namespace oncelog::tools::broker
