// Properties of the assignors, on random groups.
#include "tools/broker/groups/rules/assignors.h"

#include <algorithm>
#include <random>

#include <gtest/gtest.h>

namespace oncelog::tools::broker {

namespace {

std::vector<AssignedTopic> random_topics(std::mt19937& random, std::size_t members,
                                         bool are_equal) {
  std::vector<AssignedTopic> topics;
  for (std::uint8_t id = 1; id <= 4; ++id) {
    AssignedTopic topic{{id}, static_cast<std::int32_t>(1 + random() % 20)};
    for (std::size_t member = 0; member < members; ++member) {
      if (are_equal || random() % 2 == 0) topic.subscribers.push_back(member);
    }
    if (!topic.subscribers.empty()) topics.push_back(topic);
  }
  return topics;
}

void expect_valid(const std::vector<AssignedTopic>& topics, const Targets& targets,
                  bool is_balanced) {
  std::int64_t left = 0;
  for (const PartitionSet& target : targets)
    left += std::ssize(target);
  for (const AssignedTopic& topic : topics) {
    const std::size_t least = std::ranges::min(
        topic.subscribers, {}, [&](std::size_t member) { return targets[member].size(); });
    for (std::int32_t number = 0; number < topic.partitions; ++number, --left) {
      const auto owner = std::ranges::find_if(topic.subscribers, [&](std::size_t member) {
        return targets[member].contains({topic.id, number});
      });
      ASSERT_NE(owner, topic.subscribers.end());
      EXPECT_TRUE(!is_balanced || targets[*owner].size() <= targets[least].size() + 1);
    }
  }
  EXPECT_EQ(left, 0);
}

TEST(Assignors, GiveEachPartitionToOneSubscriberWhateverWasAssignedBefore) {
  Targets targets;
  for (unsigned seed = 0; seed < 500; ++seed) {
    std::mt19937 random(seed);
    targets.resize(1 + random() % 9,
                   targets.empty() ? PartitionSet() : PartitionSet(targets.front()));
    const auto topics = random_topics(random, targets.size(), seed % 3 == 0);
    targets = assign_uniformly(topics, targets);
    expect_valid(topics, targets, true);
    EXPECT_EQ(assign_uniformly(topics, targets), targets);
    expect_valid(topics, assign_ranges(topics, targets.size()), false);
  }
}

TEST(Assignors, UniformMovesOnlyTheShareOfANewMember) {
  std::vector<AssignedTopic> topics{{{1}, 40, {0}}, {{2}, 37, {0}}};
  Targets before = assign_uniformly(topics, Targets(1));
  while (before.size() < 90) {
    for (AssignedTopic& topic : topics)
      topic.subscribers.push_back(before.size());
    before.emplace_back();
    const Targets after = assign_uniformly(topics, before);
    EXPECT_EQ(after.back().size(), 77 / after.size());
    for (std::size_t member = 0; member + 1 < after.size(); ++member)
      EXPECT_TRUE(std::ranges::includes(before[member], after[member]));
    before = after;
  }
}

TEST(Assignors, RangeKeepsEqualNumbersTogether) {
  const TopicId a{1};
  const TopicId b{2};
  const Targets targets = assign_ranges({{a, 3, {0, 1}}, {b, 3, {0, 1}}}, 2);
  EXPECT_EQ(targets.back(), (PartitionSet{{a, 2}, {b, 2}}));
}

}  // namespace

}  // namespace oncelog::tools::broker
