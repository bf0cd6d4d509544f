// Rate-limited logging of authentication failures.
#include "tools/broker/sasl/authentication_log.h"

#include "tools/broker/net/event_log.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

std::string quote_peer_text(std::string_view name) {
  constexpr std::size_t kBytesMax = 128;
  return text("'{}{}'", name.substr(0, kBytesMax), name.size() > kBytesMax ? "..." : "");
}

void AuthenticationLog::succeeded(bool is_reauthentication) {
  ++counts_.successes;
  if (is_reauthentication) ++counts_.reauthentications;
}

void AuthenticationLog::failed(std::int64_t now_ms, const std::string& host,
                               std::string_view reason) {
  ++counts_.failures;
  write(now_ms, host, reason);
}

void AuthenticationLog::expired(std::int64_t now_ms, const std::string& host,
                                std::string_view reason) {
  ++counts_.expired_sessions;
  write(now_ms, host, reason);
}

void AuthenticationLog::write(std::int64_t now_ms, const std::string& host,
                              std::string_view reason) {
  const std::lock_guard lock(mutex_);
  if (!limit_.admit(now_ms, host)) return;
  constexpr std::size_t kReasonBytesMax = 1024;
  log_event(
      Level::kWarn, event_, host,
      text("{}{}", reason.substr(0, kReasonBytesMax), limit_.take_suppressed_text("failure")));
}

}  // namespace oncelog::tools::broker
