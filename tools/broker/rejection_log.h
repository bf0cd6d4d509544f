// Rate-limited logging of rejected batches.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "oncelog/types.h"

#include "tools/broker/protocol/errors.h"
#include "tools/broker/request.h"

namespace oncelog::tools::broker {

/// Logs each error of a partition once per window, so that one retrying client cannot hide the
/// errors of others. Each line counts the rejections that were suppressed before it.
///
/// THREADS  the loop's.
class RejectionLog {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::size_t kLinesPerWindow = 10;

  void report(std::int64_t now_ms, const RequestContext& client, const TopicPartition& partition,
              KafkaError error, std::string_view reason);

 private:
  std::int64_t window_start_ms_ = 0;
  std::set<std::pair<TopicPartition, KafkaError>> logged_;  // in this window
  std::int64_t suppressed_ = 0;
};

}  // namespace oncelog::tools::broker
