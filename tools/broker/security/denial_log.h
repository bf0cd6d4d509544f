// Rate-limited logging of denied operations.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>

#include "tools/broker/net/log_rate_limit.h"
#include "tools/common/metadata/acl.h"

namespace oncelog::tools::broker {

struct Denial {
  std::string_view principal;
  std::string_view host;
  AclOperation operation = AclOperation::kUnknown;
  ResourceType type = ResourceType::kUnknown;
  std::string_view name;
};

/// Logs each distinct denial once per window, and limits the lines of each principal, so that one
/// client cannot hide the denials of others. Each line counts those suppressed before it.
///
/// THREADS  any.
class DenialLog {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::size_t kLinesPerPrincipal = 5;
  static constexpr std::size_t kLinesPerWindow = 20;

  void report(std::int64_t now_ms, const Denial& denial);
  /// Since startup, logged or not.
  std::int64_t count() const { return count_; }

 private:
  std::mutex mutex_;  // guards limit_
  LogRateLimit limit_{{kWindowMs, kLinesPerWindow, kLinesPerPrincipal}};
  std::atomic<std::int64_t> count_ = 0;
};

}  // namespace oncelog::tools::broker
