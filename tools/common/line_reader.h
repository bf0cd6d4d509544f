// Lines of standard input, with a bound on their length.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "oncelog/result.h"

namespace oncelog::tools {

class LineReader {
 public:
  /// `next` calls `before_read` whenever it needs more input, and returns its error.
  /// LIFETIME  borrows the descriptor.
  LineReader(int fd, std::size_t line_bytes_max, std::function<Status()> before_read)
      : fd_(fd), line_bytes_max_(line_bytes_max), before_read_(std::move(before_read)) {}

  /// The next line without its end, valid until the next call; nothing after the last one. kIo when
  /// the input cannot be read, which is not its end; kMessageTooLarge for a line beyond the bound.
  /// After a deferred interrupt, the input ends with the last complete line already read.
  Result<std::optional<std::string_view>> next();
  /// Whether the descriptor has input or ends within that time. A signal ends the wait early.
  bool wait_for_input(std::int64_t timeout_ns) const;
  /// Invalidates the last line, and frees its memory if it was long.
  void release_line() {
    constexpr std::size_t kKeptBytesMax = std::size_t{1} << 20;
    if (line_.capacity() > kKeptBytesMax) std::string().swap(line_);
  }
  /// Whether the input has ended, so that the last line returned had no line end.
  bool at_end() const { return at_end_; }

 private:
  Status refill();

  const int fd_;
  const std::size_t line_bytes_max_;
  const std::function<Status()> before_read_;
  std::string buffer_;
  std::size_t consumed_ = 0;
  bool at_end_ = false;
  std::string line_;
  std::int64_t lines_ = 0;
};

}  // namespace oncelog::tools
