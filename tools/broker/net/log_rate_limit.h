// Limits the log lines of an event that a peer can cause at will.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace oncelog::tools::broker {

/// Each source gets only a share of a window's lines, so that one retrying peer cannot hide the
/// events of others. Memory is bounded by the lines of one window. Not thread-safe.
class LogRateLimit {
 public:
  struct Limits {
    std::int64_t window_ms = 0;
    std::size_t lines_per_window = 0;
    std::size_t lines_per_source = 0;  ///< in one window
  };

  explicit LogRateLimit(Limits limits) : limits_(limits) {}

  /// Whether to log an event of `source`. If not, it is counted as suppressed.
  /// A non-empty `subject` is admitted only once per window.
  bool admit(std::int64_t now_ms, std::string_view source, std::string_view subject = {});

  /// A suffix such as "; 3 earlier denials were not logged" for the `noun` "denial", or an empty
  /// string. Resets that count.
  std::string take_suppressed_text(std::string_view noun);

 private:
  Limits limits_;
  std::int64_t window_start_ms_ = 0;
  std::multiset<std::string, std::less<>> sources_;  // one for each line of this window
  std::set<std::string, std::less<>> subjects_;      // of this window
  std::int64_t suppressed_ = 0;
};

}  // namespace oncelog::tools::broker
