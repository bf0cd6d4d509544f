// Lookups in the catalog of topics, and changes to it.
#include "tools/broker/topics/topics.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "storage/base/assert.h"
#include "tools/broker/topics/data_directories.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {

bool is_internal(std::string_view topic) {
  return topic == kOffsetsTopic || topic == kTransactionsTopic || topic == kShareStateTopic;
}

Status check_name(std::string_view topic) {
  constexpr std::size_t kBytesMax = 249;
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const bool is_valid = !topic.empty() && topic.size() <= kBytesMax && topic != "." &&
                        topic != ".." &&
                        topic.find_first_not_of(kAllowed) == std::string_view::npos;
  if (is_valid) return {};
  return make_error(ErrorCode::kInvalidArgument,
                    "invalid topic name: use 1 to 249 characters from [a-zA-Z0-9._-]");
}

KafkaError check_epoch(const Log& log, LeaderEpoch epoch) {
  const LeaderEpoch current = log.leader_epoch();
  if (epoch == kNoLeaderEpoch || epoch == current) return KafkaError::kNone;
  return epoch < current ? KafkaError::kFencedLeaderEpoch : KafkaError::kUnknownLeaderEpoch;
}

const Topic* Topics::find(const std::string& name) const {
  const auto found = topics_.find(name);
  return found == topics_.end() ? nullptr : &found->second;
}

const std::string* Topics::name_of(const TopicId& id) const {
  const auto found = names_.find(id);
  return found == names_.end() ? nullptr : &found->second;
}

std::shared_ptr<Partition> Topics::find(const std::string& topic, std::int32_t partition) const {
  const std::shared_lock lock(mutex_);
  return find_unlocked(topic, partition);
}

std::shared_ptr<Partition> Topics::find(const TopicId& id, std::int32_t partition,
                                        std::string& topic) const {
  const std::shared_lock lock(mutex_);
  const std::string* const name = name_of(id);
  topic = name == nullptr ? std::string_view() : std::string_view(*name);
  return find_unlocked(topic, partition);
}

std::shared_ptr<Partition> Topics::find_unlocked(const std::string& topic,
                                                 std::int32_t partition) const {
  const Topic* const found = find(topic);
  const auto index = static_cast<std::size_t>(partition);
  return found != nullptr && index < found->partitions.size() ? found->partitions[index] : nullptr;
}

void Topics::publish(const std::string& name, const TopicEntry& entry,
                     const std::optional<Error>& trouble) {
  const std::lock_guard lock(mutex_);
  Topic& topic = topics_[name];
  topic.config = entry.config;
  topic.id = entry.id;
  names_[entry.id] = name;
  for (auto i = static_cast<std::int32_t>(topic.partitions.size()); i < entry.partitions; ++i) {
    topic.partitions.push_back(
        std::make_shared<Partition>(Partition{.name = {name, i}, .trouble = trouble}));
  }
  ++generation_;
}

void Topics::unpublish(const std::string& name) {
  ONCELOG_ASSERT(topics_.contains(name));
  const std::lock_guard lock(mutex_);
  const Topic& topic = topics_.at(name);
  for (const std::shared_ptr<Partition>& partition : topic.partitions) {
    if (partition->arrivals) partition->arrivals->notify();
  }
  log_count_ -=
      std::ranges::count_if(topic.partitions, [](const auto& one) { return one->log != nullptr; });
  names_.erase(topic.id);
  topics_.erase(name);
  ++generation_;
}

void Topics::replace(Partition partition) {
  ONCELOG_ASSERT(find(partition.name.topic, partition.name.partition) != nullptr);
  ONCELOG_ASSERT(partition.log || !partition.replica);
  const std::lock_guard lock(mutex_);
  std::shared_ptr<Partition>& slot =
      topics_.at(partition.name.topic)
          .partitions.at(static_cast<std::size_t>(partition.name.partition));
  log_count_ += (partition.log ? 1 : 0) - (slot->log ? 1 : 0);
  if (slot->arrivals) slot->arrivals->notify();
  slot = std::make_shared<Partition>(std::move(partition));
  ++generation_;
}

void Topics::take_offline(const std::string& data_dir) {
  std::vector<TopicPartition> names;
  for (const auto& [name, topic] : topics_) {
    for (const std::shared_ptr<Partition>& partition : topic.partitions) {
      if (partition->log && data_dir_of(partition->log->directory()) == data_dir)
        names.push_back(partition->name);
    }
  }
  const Error why = make_error(ErrorCode::kIo, text("the data directory {} is offline", data_dir));
  for (const TopicPartition& name : names)
    replace({.name = name, .trouble = why});
}

}  // namespace oncelog::tools::broker
