// Limits the log lines of an event that a peer can cause at will.
#include "tools/broker/net/log_rate_limit.h"

#include <utility>

#include "tools/common/text.h"

namespace oncelog::tools::broker {

bool LogRateLimit::admit(std::int64_t now_ms, std::string_view source, std::string_view subject) {
  if (now_ms < window_start_ms_ || now_ms - window_start_ms_ >= limits_.window_ms) {
    window_start_ms_ = now_ms;
    sources_.clear();
    subjects_.clear();
  }
  if (sources_.size() >= limits_.lines_per_window ||
      sources_.count(source) >= limits_.lines_per_source || subjects_.contains(subject)) {
    ++suppressed_;
    return false;
  }
  sources_.emplace(source);
  if (!subject.empty()) subjects_.emplace(subject);
  return true;
}

std::string LogRateLimit::take_suppressed_text(std::string_view noun) {
  const std::int64_t count = std::exchange(suppressed_, 0);
  if (count == 0) return "";
  return text("; {} earlier {}{} not logged", count, noun, count == 1 ? " was" : "s were");
}

}  // namespace oncelog::tools::broker
