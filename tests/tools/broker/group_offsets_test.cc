// Committing, deleting and expiring group offsets through the broker.
#include <optional>
#include <string>

#include <gtest/gtest.h>

#include "tests/tools/broker/requests.h"
#include "tools/broker/groups/groups.h"
#include "tools/common/text.h"

namespace oncelog::tools::broker {
namespace {

constexpr std::int16_t kOffsetCommitKey = 8;
constexpr std::int16_t kOffsetFetchKey = 9;
constexpr std::int16_t kJoinGroupKey = 11;
constexpr std::int16_t kSyncGroupKey = 14;
constexpr std::int16_t kOffsetDeleteKey = 47;

class BrokerOffsets : public ::testing::Test {
 protected:
  BrokerOffsets() {
    for (const char* const topic : {"a", "b"}) {
      create_topic(client_, topic);
      client_.call<OffsetCommitResponse>(kOffsetCommitKey, 7, commit_of("g", topic, 1));
    }
  }
  static OffsetCommitRequest commit_of(const std::string& group, const std::string& topic,
                                       Offset offset) {
    return {group, {}, -1, {{topic, {{0, offset, -1, ""}}}}};
  }
  std::string committed(const std::string& group = "g") {
    const auto response =
        client_.call<OffsetFetchResponse>(kOffsetFetchKey, 7, OffsetFetchRequest{group, {}});
    std::string offsets;
    for (const auto& topic : response.topics)
      offsets += text("{}={} ", topic.name, topic.partitions.at(0).offset);
    return offsets;
  }
  void subscribe_to_a(const std::string& protocol_type) {
    JoinGroupRequest join;
    join.group = "g";
    join.session_timeout_ms = 60'000;
    join.protocol_type = protocol_type;
    join.protocols = {{"range", {0, 0, 0, 0, 0, 1, 0, 1, 'a'}}};
    const auto joined = client_.call<JoinGroupResponse>(kJoinGroupKey, 0, join);
    SyncGroupRequest sync;
    sync.group = "g";
    sync.generation = joined.generation;
    sync.member = joined.member;
    EXPECT_EQ(client_.call<SyncGroupResponse>(kSyncGroupKey, 0, sync).error, KafkaError::kNone);
  }
  OffsetDeleteResponse delete_offset(const std::string& group, const std::string& topic) {
    return client_.call<OffsetDeleteResponse>(kOffsetDeleteKey, 0,
                                              OffsetDeleteRequest{group, {{topic, {0}}}});
  }
  void expire_after_days(std::int64_t days) {
    sim_.io().clock().set_wall_ms(SimClock::kStartMs + days * 86'400'000);
    bool done = false;
    sim_.broker().groups().expire([&done] { done = true; });
    ASSERT_TRUE(sim_.run_until([&] { return done; }));
  }

  SimBroker sim_;
  SimClient client_{sim_};
};

TEST_F(BrokerOffsets, MayBeNegative) {
  client_.call<OffsetCommitResponse>(kOffsetCommitKey, 7, commit_of("g", "a", -1));
  client_.call<OffsetCommitResponse>(kOffsetCommitKey, 7, commit_of("g", "b", -2));
  EXPECT_EQ(committed(), "a=-1 b=-2 ");
}

TEST_F(BrokerOffsets, AreDeletedWithTheirTopicEvenIfACommitIsInFlight) {
  SimClient other(sim_);
  client_.send_request(kDeleteTopics, 3, DeleteTopicsRequest{{"a"}, 9});
  other.send_request(kOffsetCommitKey, 7, commit_of("late", "a", 5));
  ASSERT_TRUE(sim_.run_until([&] { return client_.answer_count() + other.answer_count() == 2; }));
  client_.take_answer<DeleteTopicsResponse>(kDeleteTopics, 3);

  EXPECT_EQ(committed(), "b=1 ");
  EXPECT_EQ(committed("late"), "");
}

TEST_F(BrokerOffsets, CanBeDeletedUnlessTheGroupSubscribes) {
  subscribe_to_a("consumer");
  EXPECT_EQ(delete_offset("other", "a").error, KafkaError::kGroupIdNotFound);
  EXPECT_EQ(delete_offset("g", "a").topics.at(0).partitions.at(0).error,
            KafkaError::kGroupSubscribedToTopic);
  EXPECT_EQ(committed(), "a=1 b=1 ");
  EXPECT_EQ(delete_offset("g", "b").topics.at(0).partitions.at(0).error, KafkaError::kNone);
  EXPECT_EQ(committed(), "a=1 ");
}

TEST_F(BrokerOffsets, ExpireUnlessTheGroupSubscribes) {
  subscribe_to_a("consumer");
  expire_after_days(6);
  EXPECT_EQ(committed(), "a=1 b=1 ");
  expire_after_days(8);
  EXPECT_EQ(committed(), "a=1 ");
}

TEST_F(BrokerOffsets, AreKeptWhileSubscriptionsAreUnknown) {
  subscribe_to_a("connect");
  EXPECT_EQ(delete_offset("g", "b").error, KafkaError::kNonEmptyGroup);
  expire_after_days(8);
  EXPECT_EQ(committed(), "a=1 b=1 ");
}

}  // namespace
}  // namespace oncelog::tools::broker
