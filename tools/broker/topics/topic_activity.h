// Logs the changes of topics, on a single node and in a cluster.
#pragma once

#include <string>

#include "tools/broker/net/activity_log.h"
#include "tools/broker/topics/topics.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

/// THREADS  the loop's.
class TopicActivity {
 public:
  TopicActivity(Loop& loop, const Topics& topics) : lines_(loop), topics_(topics) {}

  /// Call before the catalog gets this state of the topic.
  void will_have(const std::string& name, std::int64_t partitions, const TopicConfig& config) {
    const Topic* const known = topics_.find(name);
    if (known != nullptr && std::ssize(known->partitions) == partitions && known->config == config)
      return;
    std::string message = text("{}: partitions={}", name, partitions);
    for (const auto& [setting, value] : config)
      message += text(" {}={}", setting, value);
    if (known == nullptr) return lines_.log(Level::kInfo, "topic_created", name, message);
    lines_.log(Level::kInfo, "topic_changed", name, message);
  }
  void deleted(const std::string& name) { lines_.log(Level::kInfo, "topic_deleted", name, name); }

 private:
  ActivityLog lines_;
  const Topics& topics_;
};

}  // namespace oncelog::tools::broker
