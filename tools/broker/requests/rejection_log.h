// Rate-limited logging of rejected batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <mutex>
#include <string_view>

#include "oncelog/types.h"

#include "tools/broker/net/log_rate_limit.h"
#include "tools/broker/protocol/errors.h"
#include "tools/broker/requests/request.h"

namespace oncelog::tools::broker {

/// Logs each error of a partition once per window, so that one retrying client cannot hide the
/// errors of others. Each line counts the rejections that were suppressed before it.
///
/// THREADS  any.
class RejectionLog {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::size_t kLinesPerWindow = 10;

  void report(std::int64_t now_ms, const RequestContext& client, const TopicPartition& partition,
              KafkaError error, std::string_view reason, std::string_view event = "batch_rejected");

 private:
  std::mutex mutex_;  // guards limit_
  LogRateLimit limit_{
      {.window_ms = kWindowMs, .lines_per_window = kLinesPerWindow, .lines_per_source = 1}};
};

}  // namespace oncelog::tools::broker
