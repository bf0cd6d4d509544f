// Rate-limited logging of rejected batches.
#include "tools/broker/requests/rejection_log.h"

#include <string>

#include "tools/broker/net/event_log.h"
#include "tools/broker/protocol/error_names.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

void RejectionLog::report(std::int64_t now_ms, const RequestContext& client,
                          const TopicPartition& partition, KafkaError error,
                          std::string_view reason, std::string_view event) {
  // Names come from the client, so they appear only in the message, which is escaped.
  constexpr std::size_t kNameBytesMax = 255;
  const std::string name(error_name(error));
  const std::string where =
      text("{}-{}", partition.topic.substr(0, kNameBytesMax), partition.partition);
  const std::lock_guard lock(mutex_);
  if (!limit_.admit(now_ms, text("{} {}", where, name))) return;
  const std::string message =
      text("{}: {} ({}, client '{}'){}", where, reason, name,
           client.client_id.substr(0, kNameBytesMax), limit_.take_suppressed_text("rejection"));
  log_event(Level::kWarn, event, client.client_host, message);
}

}  // namespace oncelog::tools::broker
