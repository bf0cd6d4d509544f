// Rate-limited logging of rejected batches.
#include "tools/broker/rejection_log.h"

#include <string>

#include "tools/broker/event_log.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

void RejectionLog::report(std::int64_t now_ms, const RequestContext& client,
                          const TopicPartition& partition, KafkaError error,
                          std::string_view reason) {
  if (now_ms < window_start_ms_ || now_ms - window_start_ms_ >= kWindowMs) {
    window_start_ms_ = now_ms;
    logged_.clear();
  }
  if (logged_.size() == kLinesPerWindow || !logged_.emplace(partition, error).second) {
    ++suppressed_;
    return;
  }
  // Names come from the client, so they appear only in the message, which is escaped.
  constexpr std::size_t kNameBytesMax = 255;
  const std::string name(error_name(error));
  std::string message =
      text("{}-{}: {} ({}client '{}')", partition.topic.substr(0, kNameBytesMax),
           partition.partition, reason, reason.ends_with(" " + name) ? "" : name + ", ",
           client.client_id.substr(0, kNameBytesMax));
  if (suppressed_ > 0)
    message += text("; {} earlier rejections were not logged", std::exchange(suppressed_, 0));
  log_event(Level::kWarn, "batch_rejected", client.client_host, message);
}

}  // namespace oncelog::tools::broker
