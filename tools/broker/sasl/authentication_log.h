// Counters and rate-limited log lines for TLS and SASL authentication.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "tools/broker/net/log_rate_limit.h"

namespace oncelog::tools::broker {

/// At most 128 bytes of a name that a peer supplied, in single quotes.
std::string quote_peer_text(std::string_view name);

/// Limits the lines for each host, so that one retrying client cannot hide the failures of others.
/// Each line counts the failures that were suppressed before it.
///
/// THREADS  any.
class AuthenticationLog {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::size_t kLinesPerWindow = 20;
  static constexpr std::size_t kLinesPerHost = 5;  ///< in one window

  struct Counts {
    std::atomic<std::int64_t> successes = 0;  ///< including re-authentications
    std::atomic<std::int64_t> failures = 0;   ///< including re-authentications and timeouts
    std::atomic<std::int64_t> reauthentications = 0;
    std::atomic<std::int64_t> expired_sessions =
        0;  ///< closed because of connections.max.reauth.ms
  };

  /// `event` names the log lines, and outlives this.
  explicit AuthenticationLog(std::string_view event = "authentication_failed") : event_(event) {}

  void succeeded(bool is_reauthentication = false);
  /// `host` is the peer's address. `reason` is escaped and truncated, and must hold no secret.
  void failed(std::int64_t now_ms, const std::string& host, std::string_view reason);
  void expired(std::int64_t now_ms, const std::string& host, std::string_view reason);

  const Counts& counts() const { return counts_; }

 private:
  void write(std::int64_t now_ms, const std::string& host, std::string_view reason);

  std::string_view event_;
  Counts counts_;
  std::mutex mutex_;  // guards limit_
  LogRateLimit limit_{{kWindowMs, kLinesPerWindow, kLinesPerHost}};
};

}  // namespace oncelog::tools::broker
