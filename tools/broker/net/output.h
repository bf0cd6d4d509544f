// Answers on their way into a socket.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <span>

#include "oncelog/result.h"

#include "tools/broker/net/stream.h"
#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

/// Ranges of files go from the page cache to the socket by themselves: a reader that is slow holds
/// files open, and only the memory of the newest batches. Where sendfile fails, they are read and
/// sent in pieces, of which none is kept. An encrypted stream also gets them in pieces, and keeps
/// at most one. THREADS  one.
class Output {
 public:
  /// Small messages are joined to the one before them and sent in the same system call.
  void add(Encoded message);
  bool is_empty() const { return messages_.empty() && is_flushed_; }
  /// Sends what the socket takes now. Fails if the other end is gone, or with a path if a file
  /// cannot be read.
  Status send_to(Stream& stream) { return send_up_to(stream, SIZE_MAX).status(); }
  /// Also stops after about `bytes_max`, and then returns true: no event will ask for the rest.
  Result<bool> send_up_to(Stream& stream, std::size_t bytes_max);
  /// Set if sendfile was unsupported for a file.
  const std::optional<Error>& sendfile_error() const { return sendfile_error_; }

 private:
  /// A position in a message.
  struct Place {
    std::size_t byte = 0;
    std::size_t insert = 0;
    std::size_t in_insert = 0;
  };

  /// What the socket took; 0: nothing now.
  Result<std::size_t> send_some(Stream& stream);
  Result<std::size_t> send_memory(Stream& stream);
  Result<std::size_t> send_range(Stream& stream, const FileRange& range);
  Result<bool> send_pieces(Stream& stream, std::size_t bytes_max);
  /// Moves the next bytes of the messages to `piece`, and returns their number.
  Result<std::size_t> gather(std::span<std::byte> piece);
  /// Drops the messages that are sent, and returns whether another one follows.
  bool has_message();
  /// The bytes in memory that follow `place` in the first message. Empty at a file range or the
  /// end.
  std::span<std::byte> bytes_at(const Place& place);
  /// Moves `place` by `bytes`, at most to the end of the insert or of the bytes before the next
  /// one.
  void advance(Place& place, std::size_t bytes) const;
  FileRange unsent_range() const;
  void advance_range(std::size_t bytes);

  std::deque<Encoded> messages_;
  std::optional<Error> sendfile_error_;
  bool is_flushed_ = true;     // the stream holds nothing back
  Place sent_;                 // of the first message
  bool copies_range_ = false;  // sendfile failed for the range there
};

}  // namespace oncelog::tools::broker
