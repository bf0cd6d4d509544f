// Lines of standard input, with a bound on their length.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>

#include "oncelog/result.h"

namespace oncelog::tools {

class LineReader {
 public:
  /// LIFETIME  borrows the stream.
  LineReader(std::FILE* in, std::size_t line_bytes_max)
      : in_(in), line_bytes_max_(line_bytes_max) {}

  /// The next line without its end, valid until the next call; nothing after the last one. kIo when
  /// the input cannot be read, which is not its end; kMessageTooLarge for a line beyond the bound.
  Result<std::optional<std::string_view>> next();

 private:
  std::FILE* in_;
  const std::size_t line_bytes_max_;
  std::string line_;
  std::int64_t lines_ = 0;
};

}  // namespace oncelog::tools
