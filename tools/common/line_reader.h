// Lines of standard input, with a bound on their length.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools {

class LineReader {
 public:
  /// LIFETIME  borrows the descriptor.
  LineReader(int fd, std::size_t line_bytes_max) : fd_(fd), line_bytes_max_(line_bytes_max) {}

  /// The next line without its end, valid until the next call; nothing after the last one. kIo when
  /// the input cannot be read, which is not its end; kMessageTooLarge for a line beyond the bound.
  /// After a deferred interrupt, the input ends with the last complete line already read.
  Result<std::optional<std::string_view>> next();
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
  std::string buffer_;
  std::size_t consumed_ = 0;
  bool at_end_ = false;
  std::string line_;
  std::int64_t lines_ = 0;
};

}  // namespace oncelog::tools
