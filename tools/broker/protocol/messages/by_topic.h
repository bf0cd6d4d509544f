// Partitions grouped by their topic: the shape of most requests and answers.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tools/broker/protocol/wire.h"

namespace oncelog::tools::broker {

template <class Partition>
struct ByTopic {
  std::string topic;
  std::vector<Partition> partitions;
  TopicId id = {};  ///< replaces the name in Fetch, from version 13
};
template <class Partition>
void describe(Wire& wire, ByTopic<Partition>& it) {
  wire.string(it.topic);
  wire.array(it.partitions);
  wire.tags();
}

/// What `answer(topic, partition)` says to each partition, in the same shape.
template <class Partition, class Answer>
auto answer_each(const std::vector<ByTopic<Partition>>& topics, const Answer& answer) {
  using Answered = decltype(answer(topics[0].topic, topics[0].partitions[0]));
  std::vector<ByTopic<Answered>> answers;
  answers.reserve(topics.size());
  for (const ByTopic<Partition>& topic : topics) {
    ByTopic<Answered>& same = answers.emplace_back();
    same.topic = topic.topic;
    same.id = topic.id;
    same.partitions.reserve(topic.partitions.size());
    for (const Partition& partition : topic.partitions)
      same.partitions.push_back(answer(topic.topic, partition));
  }
  return answers;
}

}  // namespace oncelog::tools::broker
