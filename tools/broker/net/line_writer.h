// Writes log lines on a thread of its own, so that a full pipe or a stalled disk stops no loop.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace oncelog::tools::broker {

/// Lines beyond the limit are dropped, and a `log_lines_dropped` event counts them. THREADS  any.
class LineWriter {
 public:
  explicit LineWriter(int descriptor, std::size_t bytes_max = 4 << 20);
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;
  /// Waits up to two seconds for the remaining lines.
  ~LineWriter();

  /// `line` ends with a newline.
  void write(std::string_view line);

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;
};

}  // namespace oncelog::tools::broker
