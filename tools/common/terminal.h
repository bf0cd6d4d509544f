// Standard output, standard error, and the progress line that shares a terminal with them.
//
// THREADS  any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>
#include <thread>

namespace oncelog::tools {

/// Erases the progress line, then writes `line` unchanged and a newline. Failure sets `ferror`.
void write_line(std::FILE* stream, std::string_view line);

/// Whether standard output is a pipe or socket whose reader has exited.
bool stdout_reader_is_gone();

/// Shows "label: 42%, 1.2 GiB, 7 s" on stderr while it exists, if stderr is a terminal. A thread
/// redraws the line, so work that cannot call `advance` still shows its label and elapsed time.
/// If several exist, the newest is shown.
class Progress {
 public:
  enum class Output : std::uint8_t {
    kMessages,  ///< the command prints only with `print_line` and `print_error`
    kStream,    ///< it streams data, so progress is hidden if stdout is a terminal or a pipe
  };
  /// `total_bytes` is 0 if unknown.
  explicit Progress(std::string_view label, std::int64_t total_bytes = 0,
                    Output output = Output::kMessages);
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  ~Progress();

  void advance(std::int64_t bytes) { done_bytes_.fetch_add(bytes, std::memory_order_relaxed); }
  /// The current line. The start of the label is dropped to fit `columns`.
  std::string line(std::size_t columns) const;

 private:
  const std::string label_;
  const std::int64_t total_bytes_;
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  std::atomic<std::int64_t> done_bytes_{0};
  std::jthread ticker_;
};

}  // namespace oncelog::tools
