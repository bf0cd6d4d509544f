// The passes that delete a deleted topic's offsets.
#include "tools/broker/coordination/deleted_topic_offsets.h"

#include <utility>

#include "tools/broker/net/ask.h"
#include "tools/broker/net/event_log.h"
#include "tools/broker/net/lifetime.h"
#include "tools/broker/node/node.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

DeletedTopicOffsets::DeletedTopicOffsets(Node& broker, std::shared_ptr<OffsetStore> offsets,
                                         const CoordinatedPartitions& partitions)
    : broker_(broker), offsets_(std::move(offsets)), partitions_(partitions) {}

void DeletedTopicOffsets::add(const std::string& topic) {
  running_.emplace(topic, 0);
  if (!partitions_.empty()) remove(topic, false);
}

void DeletedTopicOffsets::retry() {
  std::erase_if(running_, [this](const auto& entry) {
    return entry.second == 0 &&
           (partitions_.empty() || broker_.image().topics.contains(entry.first));
  });
  for (const auto& [topic, passes] : running_) {
    if (passes == 0) remove(topic, partitions_.check_all() == KafkaError::kNone);
  }
}

void DeletedTopicOffsets::remove(const std::string& topic, bool is_last) {
  ++running_.at(topic);
  const auto removed = [this, topic, is_last](const Result<std::size_t>& count) {
    if (count.ok() && *count > 0) {
      log_event(Level::kInfo, "offsets_deleted", topic,
                text("group offsets deleted with the topic: {}", *count));
    }
    if (--running_.at(topic) == 0 && is_last && count.ok()) running_.erase(topic);
  };
  ask_async<Result<std::size_t>>(
      broker_.loop(),
      [offsets = offsets_, topic](const auto& done) { offsets->remove_topic(topic, done); },
      guard(lifetime_, removed));
}

}  // namespace oncelog::tools::broker
