// Kafka's metadata hash. FORMAT  docs/internals/file-formats.md#consumer-groups.
#include "tools/broker/groups/rules/topic_hashes.h"

#include <algorithm>
#include <utility>

#include <xxhash.h>

namespace oncelog::tools::broker {

namespace {

class HashInput {
 public:
  void number(std::uint64_t value, std::size_t size) {
    for (std::size_t i = 0; i < size; ++i)
      bytes_.push_back(static_cast<std::uint8_t>(value >> (8 * i)));
  }
  /// Only ASCII gives Java's result. Any other rack name costs a rebalance when the coordinator
  /// moves.
  void string(const std::string& value) {
    for (const char unit : value)
      number(static_cast<std::uint8_t>(unit), 2);
    number(value.size(), 4);
  }
  void uuid(const TopicId& id) {
    for (std::size_t i = 0; i < id.size(); ++i)
      bytes_.push_back(id[i ^ 7U]);  // two little-endian halves
  }
  std::uint64_t hash() const {
    return bytes_.empty() ? 0 : XXH3_64bits(bytes_.data(), bytes_.size());
  }

 private:
  std::vector<std::uint8_t> bytes_;
};

std::uint64_t topic_hash(const ClusterMetadata& image, const std::string& name) {
  const ClusterTopic& topic = image.topics.at(name);
  HashInput input;
  input.number(0, 1);
  input.uuid(topic.id);
  input.string(name);
  input.number(topic.partitions.size(), 4);
  for (const auto& [number, partition] : topic.partitions) {
    input.number(static_cast<std::uint32_t>(number), 4);
    std::multiset<std::string> racks;
    for (const std::int32_t node : partition.replicas) {
      const ClusterBroker* const broker = image.find_broker(node);
      if (broker != nullptr && broker->rack) racks.insert(*broker->rack);
    }
    for (const std::string& rack : racks) {
      input.number(rack.size(), 4);
      input.string(rack);
    }
  }
  return input.hash();
}

}  // namespace

void TopicHashes::invalidate(const std::string& topic) {
  if (stale_.size() > hashes_.size()) are_all_stale_ = true;
  if (!are_all_stale_) stale_.insert(topic);
}

void TopicHashes::refresh(const ClusterMetadata& image) {
  if (std::exchange(are_all_stale_, false)) {
    for (const auto& [name, hash] : hashes_)
      stale_.insert(name);
    for (const auto& [name, topic] : image.topics)
      stale_.insert(name);
  }
  for (const std::string& name : std::exchange(stale_, {})) {
    const std::uint64_t hash = image.topics.contains(name) ? topic_hash(image, name) : 0;
    if (std::exchange(hashes_[name], hash) != hash) {
      ++version_;
      names_ = nullptr;
    }
    if (!image.topics.contains(name)) hashes_.erase(name);
  }
}

std::int64_t TopicHashes::hash_of(const std::set<std::string>& topics) const {
  HashInput input;
  for (const std::string& name : topics) {
    if (const auto found = hashes_.find(name); found != hashes_.end())
      input.number(found->second, 8);
  }
  return static_cast<std::int64_t>(input.hash());
}

TopicHashes::Names TopicHashes::names() {
  if (names_) return names_;
  const auto all = std::make_shared<std::vector<std::string>>();
  for (const auto& [name, hash] : hashes_)
    all->push_back(name);
  return names_ = all;
}

}  // namespace oncelog::tools::broker
