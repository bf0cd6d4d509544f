// Logs routine events whose frequency clients decide.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "tools/broker/net/event_log.h"
#include "tools/broker/net/log_rate_limit.h"
#include "tools/broker/net/loop.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class ActivityLog {
 public:
  explicit ActivityLog(Loop& loop) : loop_(loop) {}

  /// `source`, such as a group or a topic, has its own share of the lines.
  void log(Level level, std::string_view event, std::string_view source,
           const std::string& message) {
    constexpr std::size_t kTextBytesMax = 1'000;
    if (limit_.admit(loop_.now_ms(), source))
      log_event(level, event, "broker",
                message.substr(0, kTextBytesMax) + limit_.take_suppressed_text("event"));
  }

 private:
  Loop& loop_;
  LogRateLimit limit_{{.window_ms = 10'000, .lines_per_window = 50, .lines_per_source = 5}};
};

}  // namespace oncelog::tools::broker
